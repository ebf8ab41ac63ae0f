name: Feature request
description: Something that you want to do and cannot do today
labels: [enhancement]
body:
  - type: textarea
    id: need
    attributes:
      label: What do you want to do?
      description: Describe the problem rather than a solution
    validations:
      required: true
  - type: textarea
    id: today
    attributes:
      label: How do you do it today?
