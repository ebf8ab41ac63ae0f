suite: installation notes
templates:
  - NOTES.txt
tests:
  - it: warns about the default image name
    asserts:
      - matchRegexRaw: {pattern: 'WARNING: .*\(image.repository\)'}

  - it: shows only the next steps for another image
    set: {image.repository: registry.example.org/affinity-webhook}
    asserts:
      - notMatchRegexRaw: {pattern: WARNING}
      - matchRegexRaw: {pattern: affinityctl status}
      - matchRegexRaw: {pattern: docs/guides/tenants.md}
      - notMatchRegexRaw: {pattern: kubectl}

  - it: names the guide of the recommended profile
    values: [../values-cluster.yaml]
    asserts:
      - matchRegexRaw: {pattern: docs/guides/classes.md}

  - it: names the harm of failStatic, the permission and the way out
    set: {failStatic: true}
    asserts:
      - matchRegexRaw: {pattern: '(?s)deprecated.*affinity-webhook-configmap-watch.*unready.*list and watch ConfigMaps.*To remove it'}
