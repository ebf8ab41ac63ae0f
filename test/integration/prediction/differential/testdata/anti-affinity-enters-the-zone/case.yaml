wholeCluster: true
score: a breaking change fails
reported: [shop/web]
