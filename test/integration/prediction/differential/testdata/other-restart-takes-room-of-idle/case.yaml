prepare: taint node a1 example.com/new-
score: a harmless change passes
