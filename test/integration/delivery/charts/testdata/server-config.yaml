deliveries: [{chart: named-in-status, delivery: pod}]
