# The chart's own placement settings, for the merge helper.
own: {}
