recommendedValues: true
score: a harmless change passes
