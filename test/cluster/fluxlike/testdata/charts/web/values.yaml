replicas: 1
# Set an invalid selector to make the API server reject the objects.
nodeSelector: {}
