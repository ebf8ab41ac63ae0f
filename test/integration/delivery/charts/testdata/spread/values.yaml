image: registry.example.org/main:1
