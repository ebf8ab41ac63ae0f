score: a breaking change fails
