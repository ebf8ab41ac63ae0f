score: a harmless change warns # the score covers only the first restart
stallsNext: [secrets/injector, secrets/large]
