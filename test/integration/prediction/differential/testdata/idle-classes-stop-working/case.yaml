score: a harmless change fails
