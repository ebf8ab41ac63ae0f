# Metadata of every top-level object.
labels: {}
annotations: {}
podAnnotations: {}
database: true
