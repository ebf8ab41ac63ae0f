# The recommended installation: a class works in every namespace, and a class that reserves its
# nodes does so in the whole cluster. See docs/guides/whole-cluster.md.

# mode is left unset. Namespaces without the label affinity.cozystack.io/enforce are then in warn mode,
# and the namespaces of a platform keep the mode that your other values give them.
platformNamespaces:
  all: true
  inject: true

reservedNodes:
  mode: deny
