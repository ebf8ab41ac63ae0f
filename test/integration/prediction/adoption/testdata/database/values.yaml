_scheduling: {nodeSelector: {}}
