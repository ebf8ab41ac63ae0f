# The chart's own placement settings, for the merge helper.
own: {}
# The arguments of the topologySpread helper.
selectorLabels: "app: web"
ownSpread: []
