wholeCluster: true
score: a harmless change passes
