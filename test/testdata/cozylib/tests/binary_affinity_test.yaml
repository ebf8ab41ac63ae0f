suite: binary-affinity helpers
templates: [binary-affinity.yaml]
tests:
  - it: renders nothing without values
    asserts:
      - equal: {path: metadata, value: {name: binary-affinity}}

  - it: renders nothing for nulls
    set: {binaryAffinity: null, affinityTags: null}
    asserts:
      - equal: {path: metadata, value: {name: binary-affinity}}

  - it: renders nothing for empty lists
    set: {binaryAffinity: {require_with_tag: [], prefer_without_tag: []}, affinityTags: []}
    asserts:
      - equal: {path: metadata, value: {name: binary-affinity}}

  - it: renders the keys in a fixed order and removes duplicate tags
    set:
      binaryAffinity:
        prefer_without_tag: [noisy]
        prefer_with_tag: [cache]
        require_without_tag: [batch]
        require_with_tag: [web, db, web]
    asserts:
      - equal:
          path: metadata.annotations
          value: {affinity.cozystack.io/binary: '{"require_with_tag":["db","web"],"require_without_tag":["batch"],"prefer_with_tag":["cache"],"prefer_without_tag":["noisy"]}'}

  - it: allows a tag to be both required and preferred
    set: {binaryAffinity: {require_with_tag: [a], prefer_with_tag: [a]}}
    asserts:
      - equal: {path: 'metadata.annotations["affinity.cozystack.io/binary"]', value: '{"require_with_tag":["a"],"prefer_with_tag":["a"]}'}

  - it: renders tags as labels
    set: {affinityTags: [web, A.b_c-9, web]}
    asserts:
      - equal: {path: metadata.labels, value: {tag.affinity.cozystack.io/A.b_c-9: "", tag.affinity.cozystack.io/web: ""}}

  - it: accepts 64 tags, counting a tag once per list
    set:
      binaryAffinity:
        prefer_with_tag: &with [a00, a01, a02, a03, a04, a05, a06, a07, a08, a09, a10, a11, a12, a13, a14, a15, a16, a17, a18, a19, a20, a21, a22, a23, a24, a25, a26, a27, a28, a29, a30, a31, a31]
        prefer_without_tag: &without [a00, a01, a02, a03, a04, a05, a06, a07, a08, a09, a10, a11, a12, a13, a14, a15, a16, a17, a18, a19, a20, a21, a22, a23, a24, a25, a26, a27, a28, a29, a30, a31]
    asserts:
      - exists: {path: 'metadata.annotations["affinity.cozystack.io/binary"]'}

  - it: rejects 65 tags
    set: {binaryAffinity: {prefer_with_tag: *with, prefer_without_tag: *without, require_with_tag: [one-more]}}
    asserts:
      - failedTemplate: {errorMessage: 'binaryAffinity: may not name more than 64 tags in total, got 65'}

  - it: rejects a string in place of the object
    set: {binaryAffinity: '{"require_with_tag": ["web"]}'}
    asserts:
      - failedTemplate: {errorMessage: 'binaryAffinity: must be an object of lists of tags, got a string'}

  - it: rejects a list in place of the object
    set: {binaryAffinity: []}
    asserts:
      - failedTemplate: {errorMessage: 'binaryAffinity: must be an object of lists of tags, got a list'}

  - it: rejects a misspelled key
    set: {binaryAffinity: {require_with_tags: [web]}}
    asserts:
      - failedTemplate: {errorMessage: 'binaryAffinity.require_with_tags: may only be require_with_tag, require_without_tag, prefer_with_tag, prefer_without_tag; weights are not accepted here'}

  - it: rejects weights
    set: {binaryAffinity: {db: -50}}
    asserts:
      - failedTemplate: {errorMessage: 'binaryAffinity.db: may only be require_with_tag, require_without_tag, prefer_with_tag, prefer_without_tag; weights are not accepted here'}

  - it: rejects a string in place of a list
    set: {binaryAffinity: {require_with_tag: web}}
    asserts:
      - failedTemplate: {errorMessage: 'binaryAffinity.require_with_tag: must be a list of tags, got a string'}

  - it: rejects a number as a tag
    set: {binaryAffinity: {require_with_tag: [web, 1]}}
    asserts:
      - failedTemplate: {errorMessage: 'binaryAffinity.require_with_tag[1]: must be a string, got a number; quote it'}

  - it: rejects null as a tag
    set: {binaryAffinity: {require_with_tag: [null]}}
    asserts:
      - failedTemplate: {errorMessage: 'binaryAffinity.require_with_tag[0]: must be a string, got null; quote it'}

  - it: rejects a tag that is not a valid label name
    set: {binaryAffinity: {prefer_with_tag: [web/1]}}
    asserts:
      - failedTemplate: {errorMessage: 'binaryAffinity.prefer_with_tag[0]: "web/1" is not a valid tag: use 1 to 63 letters, digits, -, _ or ., starting and ending with a letter or digit'}

  - it: rejects an empty tag
    set: {binaryAffinity: {prefer_with_tag: [""]}}
    asserts:
      - failedTemplate: {errorMessage: 'binaryAffinity.prefer_with_tag[0]: "" is not a valid tag: use 1 to 63 letters, digits, -, _ or ., starting and ending with a letter or digit'}

  - it: rejects a tag of 64 characters
    set: {affinityTags: [aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa]}
    asserts:
      - failedTemplate: {errorMessage: 'affinityTags[0]: "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa" is not a valid tag: use 1 to 63 letters, digits, -, _ or ., starting and ending with a letter or digit'}

  - it: rejects a tag in both require lists
    set: {binaryAffinity: {require_with_tag: [a, b], require_without_tag: [c, b]}}
    asserts:
      - failedTemplate: {errorMessage: 'binaryAffinity.require_without_tag: tag "b" is also in require_with_tag'}
