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
      - matchRegexRaw: {pattern: affinity.cozystack.io/enforce=audit}
