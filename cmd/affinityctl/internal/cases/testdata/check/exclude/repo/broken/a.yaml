apiVersion: v1
kind: [
