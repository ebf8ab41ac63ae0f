score: a harmless change passes
