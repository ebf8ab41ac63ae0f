score: a breaking change fails
labelledOnly: true
