cycle: false
