defaultValues: true
score: a harmless change passes
