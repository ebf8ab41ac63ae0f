helm:
  parameters:
  - name: podAnnotations.affinity\.cozystack\.io/class
    value: cheap
    forcestring: true
