apiVersion: v2
name: nested
version: 0.1.0
