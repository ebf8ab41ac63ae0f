namePrefix: prod-
resources: [../base]
patches: [{path: zone.yaml}]
