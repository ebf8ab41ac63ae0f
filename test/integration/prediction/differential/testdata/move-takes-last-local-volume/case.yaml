wholeCluster: true
turnsOn: platformNamespaces.all
reported: [another-team/db]
