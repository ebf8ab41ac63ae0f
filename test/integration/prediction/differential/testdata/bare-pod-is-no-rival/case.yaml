score: a harmless change passes
labelledOnly: true
