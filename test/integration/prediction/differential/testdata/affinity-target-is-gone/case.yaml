wholeCluster: true
turnsOn: reservedNodes
prepare: delete pod cache -n shop
reported: [shop/db]
