apiVersion: v2
name: stateful
version: 0.1.0
