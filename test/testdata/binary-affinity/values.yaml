# Binary affinity values and the expected results, shared by the parser, webhook and CLI tests.
# value    the annotation's text
# pad      pad the value with trailing spaces to this many bytes
# verdict  binary, weighted (accepted, converted) or malformed (400)
# becomes  the canonical form of an accepted value
# path     the path of the first error, relative to the annotation
# says     a substring of the first error

# The four rules, separately and together
- {value: '{"require_with_tag": ["web"]}', verdict: binary, becomes: '{"require_with_tag":["web"]}'}
- {value: '{"require_with_tag": ["b", "a"]}', verdict: binary, becomes: '{"require_with_tag":["a","b"]}'}
- {value: '{"require_with_tag": ["a", "a", "b", "a"]}', verdict: binary, becomes: '{"require_with_tag":["a","b"]}'}
- {value: '{"require_without_tag": ["web"]}', verdict: binary, becomes: '{"require_without_tag":["web"]}'}
- {value: '{"require_without_tag": ["b", "a"]}', verdict: binary, becomes: '{"require_without_tag":["a","b"]}'}
- {value: '{"require_without_tag": ["a", "a", "b", "a"]}', verdict: binary, becomes: '{"require_without_tag":["a","b"]}'}
- {value: '{"prefer_with_tag": ["web"]}', verdict: binary, becomes: '{"prefer_with_tag":["web"]}'}
- {value: '{"prefer_with_tag": ["b", "a"]}', verdict: binary, becomes: '{"prefer_with_tag":["a","b"]}'}
- {value: '{"prefer_with_tag": ["a", "a", "b", "a"]}', verdict: binary, becomes: '{"prefer_with_tag":["a","b"]}'}
- {value: '{"prefer_without_tag": ["web"]}', verdict: binary, becomes: '{"prefer_without_tag":["web"]}'}
- {value: '{"prefer_without_tag": ["b", "a"]}', verdict: binary, becomes: '{"prefer_without_tag":["a","b"]}'}
- {value: '{"prefer_without_tag": ["a", "a", "b", "a"]}', verdict: binary, becomes: '{"prefer_without_tag":["a","b"]}'}
- {value: '{"require_with_tag": ["web"], "require_without_tag": ["batch"], "prefer_with_tag": ["cache"], "prefer_without_tag": ["noisy"]}', verdict: binary, becomes: '{"require_with_tag":["web"],"require_without_tag":["batch"],"prefer_with_tag":["cache"],"prefer_without_tag":["noisy"]}'}
- {value: '{"prefer_without_tag": ["noisy"], "prefer_with_tag": ["cache"], "require_without_tag": ["batch"], "require_with_tag": ["web"]}', verdict: binary, becomes: '{"require_with_tag":["web"],"require_without_tag":["batch"],"prefer_with_tag":["cache"],"prefer_without_tag":["noisy"]}'}

# The same tag in rules that do not conflict
- {value: '{"require_with_tag": ["a"], "prefer_with_tag": ["a"]}', verdict: binary, becomes: '{"require_with_tag":["a"],"prefer_with_tag":["a"]}'}
- {value: '{"require_with_tag": ["a"], "prefer_without_tag": ["a"]}', verdict: binary, becomes: '{"require_with_tag":["a"],"prefer_without_tag":["a"]}'}
- {value: '{"require_without_tag": ["a"], "prefer_with_tag": ["a"]}', verdict: binary, becomes: '{"require_without_tag":["a"],"prefer_with_tag":["a"]}'}
- {value: '{"require_without_tag": ["a"], "prefer_without_tag": ["a"]}', verdict: binary, becomes: '{"require_without_tag":["a"],"prefer_without_tag":["a"]}'}
- {value: '{"prefer_with_tag": ["a"], "prefer_without_tag": ["a"]}', verdict: binary, becomes: '{"prefer_with_tag":["a"],"prefer_without_tag":["a"]}'}

# No constraints
- {value: '{}', verdict: binary, becomes: '{}'}
- {value: '{ }', verdict: binary, becomes: '{}'}
- {value: " \n\t{\n}\n", verdict: binary, becomes: '{}'}
- {value: '{"require_with_tag": []}', verdict: binary, becomes: '{}'}
- {value: '{"require_without_tag": []}', verdict: binary, becomes: '{}'}
- {value: '{"prefer_with_tag": []}', verdict: binary, becomes: '{}'}
- {value: '{"prefer_without_tag": []}', verdict: binary, becomes: '{}'}
- {value: '{"require_with_tag": [], "prefer_with_tag": []}', verdict: binary, becomes: '{}'}
- {value: '{"require_with_tag": [], "prefer_with_tag": ["a"]}', verdict: binary, becomes: '{"prefer_with_tag":["a"]}'}
- {value: '{"db": 0}', verdict: weighted, becomes: '{}'}
- {value: '{"db": -0}', verdict: weighted, becomes: '{}'}
- {value: '{"db": "0"}', verdict: weighted, becomes: '{}'}
- {value: '{"db": "-0"}', verdict: weighted, becomes: '{}'}
- {value: '{"db": "000"}', verdict: weighted, becomes: '{}'}
- {value: '{"db": "-000"}', verdict: weighted, becomes: '{}'}
- {value: '{"a": 0, "b": 0}', verdict: weighted, becomes: '{}'}

# Valid tags
- {value: '{"prefer_with_tag": ["a"]}', verdict: binary, becomes: '{"prefer_with_tag":["a"]}'}
- {value: '{"prefer_with_tag": ["A"]}', verdict: binary, becomes: '{"prefer_with_tag":["A"]}'}
- {value: '{"prefer_with_tag": ["1"]}', verdict: binary, becomes: '{"prefer_with_tag":["1"]}'}
- {value: '{"prefer_with_tag": ["web-1"]}', verdict: binary, becomes: '{"prefer_with_tag":["web-1"]}'}
- {value: '{"prefer_with_tag": ["web_1"]}', verdict: binary, becomes: '{"prefer_with_tag":["web_1"]}'}
- {value: '{"prefer_with_tag": ["web.1"]}', verdict: binary, becomes: '{"prefer_with_tag":["web.1"]}'}
- {value: '{"prefer_with_tag": ["Web.Cache_2-x"]}', verdict: binary, becomes: '{"prefer_with_tag":["Web.Cache_2-x"]}'}
- {value: '{"prefer_with_tag": ["9lives"]}', verdict: binary, becomes: '{"prefer_with_tag":["9lives"]}'}
- {value: '{"prefer_with_tag": ["aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"]}', verdict: binary, becomes: '{"prefer_with_tag":["aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"]}'}
- {value: '{"prefer_with_tag": ["require"]}', verdict: binary, becomes: '{"prefer_with_tag":["require"]}'}
- {value: '{"prefer_with_tag": ["prefer_with"]}', verdict: binary, becomes: '{"prefer_with_tag":["prefer_with"]}'}
- {value: '{"prefer_with_tag": ["\u0061"]}', verdict: binary, becomes: '{"prefer_with_tag":["a"]}'}
- {value: '{"prefer_with_\u0074ag": ["a"]}', verdict: binary, becomes: '{"prefer_with_tag":["a"]}'}
- {value: '{"prefer_with_tag": ["require_with_tag"]}', verdict: binary, becomes: '{"prefer_with_tag":["require_with_tag"]}'}

# JSON white space
- {value: "\n{\n  \"require_with_tag\": [\n    \"web\"\n  ]\n}\n", verdict: binary, becomes: '{"require_with_tag":["web"]}'}
- {value: "\t{\"require_with_tag\"\t:\t[\"web\"\t,\"db\"]}\t", verdict: binary, becomes: '{"require_with_tag":["db","web"]}'}
- {value: '{"require_with_tag":["web"]}   ', verdict: binary, becomes: '{"require_with_tag":["web"]}'}

# The weighted form: only the sign of the integer matters
- {value: '{"first-node": 100, "db": -50}', verdict: weighted, becomes: '{"prefer_with_tag":["first-node"],"prefer_without_tag":["db"]}'}
- {value: '{"db": 1}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"db": -1}', verdict: weighted, becomes: '{"prefer_without_tag":["db"]}'}
- {value: '{"db": 100}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"db": -100}', verdict: weighted, becomes: '{"prefer_without_tag":["db"]}'}
- {value: '{"db": 9223372036854775807}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"db": -9223372036854775807}', verdict: weighted, becomes: '{"prefer_without_tag":["db"]}'}
- {value: '{"db": 9223372036854775808}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"db": -9223372036854775808}', verdict: weighted, becomes: '{"prefer_without_tag":["db"]}'}
- {value: '{"db": 123456789012345678901234567890}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"db": -123456789012345678901234567890}', verdict: weighted, becomes: '{"prefer_without_tag":["db"]}'}
- {value: '{"db": 99999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"db": -99999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999}', verdict: weighted, becomes: '{"prefer_without_tag":["db"]}'}
- {value: '{"db": "1"}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"db": "-1"}', verdict: weighted, becomes: '{"prefer_without_tag":["db"]}'}
- {value: '{"db": "3"}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"db": "-3"}', verdict: weighted, becomes: '{"prefer_without_tag":["db"]}'}
- {value: '{"db": "007"}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"db": "-007"}', verdict: weighted, becomes: '{"prefer_without_tag":["db"]}'}
- {value: '{"db": "9223372036854775808"}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"db": "-9223372036854775808"}', verdict: weighted, becomes: '{"prefer_without_tag":["db"]}'}
- {value: '{"db": "99999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999"}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"db": "-99999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999"}', verdict: weighted, becomes: '{"prefer_without_tag":["db"]}'}
- {value: '{"db": "\u0033"}', verdict: weighted, becomes: '{"prefer_with_tag":["db"]}'}
- {value: '{"b": 1, "a": 2}', verdict: weighted, becomes: '{"prefer_with_tag":["a","b"]}'}
- {value: '{"a": 100, "b": 1, "c": 0, "d": -1}', verdict: weighted, becomes: '{"prefer_with_tag":["a","b"],"prefer_without_tag":["d"]}'}
- {value: '{"a": "1", "b": 1}', verdict: weighted, becomes: '{"prefer_with_tag":["a","b"]}'}
- {value: '{"b": -1, "a": "-2"}', verdict: weighted, becomes: '{"prefer_without_tag":["a","b"]}'}
- {value: '{"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa": 1}', verdict: weighted, becomes: '{"prefer_with_tag":["aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"]}'}
- {value: '{"prefer": 1}', verdict: weighted, becomes: '{"prefer_with_tag":["prefer"]}'}
- {value: '{"require_with_tags": 1}', verdict: weighted, becomes: '{"prefer_with_tag":["require_with_tags"]}'}
- {value: '{"prefer_without": -1}', verdict: weighted, becomes: '{"prefer_without_tag":["prefer_without"]}'}

# A misspelled rule
- {value: '{"require_with_tags": ["web"]}', verdict: malformed, path: '[require_with_tags]', says: 'did you mean "require_with_tag"?'}
- {value: '{"require_withtag": ["web"]}', verdict: malformed, path: '[require_withtag]', says: 'did you mean "require_with_tag"?'}
- {value: '{"requires_with_tag": ["web"]}', verdict: malformed, path: '[requires_with_tag]', says: 'did you mean "require_with_tag"?'}
- {value: '{"require-with-tag": ["web"]}', verdict: malformed, path: '[require-with-tag]', says: 'did you mean "require_with_tag"?'}
- {value: '{"Require_With_Tag": ["web"]}', verdict: malformed, path: '[Require_With_Tag]', says: 'did you mean "require_with_tag"?'}
- {value: '{"REQUIRE_WITH_TAG": ["web"]}', verdict: malformed, path: '[REQUIRE_WITH_TAG]', says: 'did you mean "require_with_tag"?'}
- {value: '{"require_without_tags": ["web"]}', verdict: malformed, path: '[require_without_tags]', says: 'did you mean "require_without_tag"?'}
- {value: '{"require_witout_tag": ["web"]}', verdict: malformed, path: '[require_witout_tag]', says: 'did you mean "require_without_tag"?'}
- {value: '{"require-without-tag": ["web"]}', verdict: malformed, path: '[require-without-tag]', says: 'did you mean "require_without_tag"?'}
- {value: '{"require": ["web"]}', verdict: malformed, path: '[require]', says: 'did you mean "require_with_tag"?'}
- {value: '{"require_tag": ["web"]}', verdict: malformed, path: '[require_tag]', says: 'did you mean "require_with_tag"?'}
- {value: '{"requireWithoutTheTag": ["web"]}', verdict: malformed, path: '[requireWithoutTheTag]', says: 'did you mean "require_without_tag"?'}
- {value: '{"prefer": ["web"]}', verdict: malformed, path: '[prefer]', says: 'did you mean "prefer_with_tag"?'}
- {value: '{"preferred_without_the_tag": ["web"]}', verdict: malformed, path: '[preferred_without_the_tag]', says: 'did you mean "prefer_without_tag"?'}
- {value: '{"require_with_tag": ["web"], "require": ["db"]}', verdict: malformed, path: '[require]', says: 'did you mean "require_with_tag"?'}
- {value: '{"require_with_tag": ["web"], "prefer": 5}', verdict: malformed, path: '[prefer]', says: 'cannot be mixed'}
- {value: '{"require": 5, "prefer-db": -5}', verdict: weighted, becomes: '{"prefer_with_tag":["require"],"prefer_without_tag":["prefer-db"]}'}
- {value: '{"required_without_tag": ["web"]}', verdict: malformed, path: '[required_without_tag]', says: 'did you mean "require_without_tag"?'}
- {value: '{"prefer_with_tags": ["web"]}', verdict: malformed, path: '[prefer_with_tags]', says: 'did you mean "prefer_with_tag"?'}
- {value: '{"preferr_with_tag": ["web"]}', verdict: malformed, path: '[preferr_with_tag]', says: 'did you mean "prefer_with_tag"?'}
- {value: '{"prefers_with_tag": ["web"]}', verdict: malformed, path: '[prefers_with_tag]', says: 'did you mean "prefer_with_tag"?'}
- {value: '{"prefer-with-tag": ["web"]}', verdict: malformed, path: '[prefer-with-tag]', says: 'did you mean "prefer_with_tag"?'}
- {value: '{"Prefer_with_tag": ["web"]}', verdict: malformed, path: '[Prefer_with_tag]', says: 'did you mean "prefer_with_tag"?'}
- {value: '{"prefer_with_tg": ["web"]}', verdict: malformed, path: '[prefer_with_tg]', says: 'did you mean "prefer_with_tag"?'}
- {value: '{"prefer_without_tags": ["web"]}', verdict: malformed, path: '[prefer_without_tags]', says: 'did you mean "prefer_without_tag"?'}
- {value: '{"prefer_witout_tag": ["web"]}', verdict: malformed, path: '[prefer_witout_tag]', says: 'did you mean "prefer_without_tag"?'}
- {value: '{"prefer-without-tag": ["web"]}', verdict: malformed, path: '[prefer-without-tag]', says: 'did you mean "prefer_without_tag"?'}
- {value: '{"prefered_without_tag": ["web"]}', verdict: malformed, path: '[prefered_without_tag]', says: 'did you mean "prefer_without_tag"?'}
- {value: '{"require_with_tags": ["a"], "prefer_with_tag": ["b"]}', verdict: malformed, path: '[require_with_tags]', says: 'did you mean "require_with_tag"?'}
- {value: '{"require_with_tag": ["a"], "prefer_withot_tag": ["b"]}', verdict: malformed, path: '[prefer_withot_tag]', says: 'did you mean "prefer_without_tag"?'}
- {value: '{"require_with_tags": []}', verdict: malformed, path: '[require_with_tags]', says: 'did you mean'}

# Not JSON
- {value: '', verdict: malformed, path: '', says: 'is empty'}
- {value: 'web', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{"a"', verdict: malformed, path: '[a]', says: 'is not JSON'}
- {value: '{"a":', verdict: malformed, path: '[a]', says: 'is not JSON'}
- {value: '{"a": 1', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{"a": 1,', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{"a": 1,}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{a: 1}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: "{'a': 1}", verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{"a" 1}', verdict: malformed, path: '[a]', says: 'is not JSON'}
- {value: '{"a": 1 "b": 2}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{,}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{"a": 1,,"b": 2}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: 'nul', verdict: malformed, path: '', says: 'is not JSON'}
- {value: 'tru', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '[', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '["a"', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '"a', verdict: malformed, path: '', says: 'is not JSON'}
- {value: "// no\n{}", verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{} // no', verdict: malformed, path: '', says: 'nothing may follow'}
- {value: '{"a": 1} x', verdict: malformed, path: '', says: 'nothing may follow'}
- {value: "﻿{}", verdict: malformed, path: '', says: 'is not JSON'}
- {value: 'require_with_tag: [web]', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '- web', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '   ', verdict: malformed, path: '', says: 'is not JSON'}
- {value: "\n", verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{"require_with_tag": ["a"], }', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{1: 2}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{null: 1}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '-', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '+1', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '01', verdict: malformed, path: '', says: 'must be a JSON object'}
- {value: '.5', verdict: malformed, path: '', says: 'is not JSON'}
- {value: 'NaN', verdict: malformed, path: '', says: 'is not JSON'}
- {value: 'Infinity', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{"db": Infinity}', verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: '{"db": -Infinity}', verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: '{"db": NaN}', verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: '{"db": +1}', verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: '{"db": 01}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{"db": -01}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{"db": .5}', verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: '{"db": 1.}', verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: '{"db": 0x10}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{"db": 1e}', verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: '{"db": 1_000}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: '{"db": undefined}', verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: '{"db": True}', verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: '{"db": None}', verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: "{\"db\": '1'}", verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: '{"db": 1L}', verdict: malformed, path: '', says: 'is not JSON'}
- {value: "{\"db\": ١}", verdict: malformed, path: '[db]', says: 'is not JSON'}
- {value: '{"require_with_tag": ["a",]}', verdict: malformed, path: '.require_with_tag', says: 'is not JSON'}
- {value: '{"require_with_tag": [a]}', verdict: malformed, path: '.require_with_tag', says: 'is not JSON'}
- {value: '{"require_with_tag": ["a"', verdict: malformed, path: '.require_with_tag', says: 'is not JSON'}
- {value: '{"require_with_tag": ["\x"]}', verdict: malformed, path: '.require_with_tag', says: 'is not JSON'}
- {value: '{"require_with_tag": ["\ud800"]}', verdict: malformed, path: '.require_with_tag', says: 'is not JSON'}
- {value: "{\"require_with_tag\": [\"a\nb\"]}", verdict: malformed, path: '.require_with_tag', says: 'is not JSON'}

# JSON, but not an object
- {value: 'null', verdict: malformed, path: '', says: 'must be a JSON object, not null'}
- {value: 'true', verdict: malformed, path: '', says: 'must be a JSON object, not a boolean'}
- {value: 'false', verdict: malformed, path: '', says: 'must be a JSON object, not a boolean'}
- {value: '0', verdict: malformed, path: '', says: 'must be a JSON object, not a number'}
- {value: '-1.5e3', verdict: malformed, path: '', says: 'must be a JSON object, not a number'}
- {value: '"web"', verdict: malformed, path: '', says: 'must be a JSON object, not a string'}
- {value: '""', verdict: malformed, path: '', says: 'must be a JSON object, not a string'}
- {value: '[]', verdict: malformed, path: '', says: 'must be a JSON object, not a list'}
- {value: '["web"]', verdict: malformed, path: '', says: 'must be a JSON object, not a list'}
- {value: '[{"require_with_tag": ["web"]}]', verdict: malformed, path: '', says: 'must be a JSON object, not a list'}
- {value: '"{\"require_with_tag\": [\"web\"]}"', verdict: malformed, path: '', says: 'must be a JSON object, not a string'}

# Data after the object
- {value: '{}{}', verdict: malformed, path: '', says: 'nothing may follow'}
- {value: '{} {}', verdict: malformed, path: '', says: 'nothing may follow'}
- {value: '{},', verdict: malformed, path: '', says: 'nothing may follow'}
- {value: '{}]', verdict: malformed, path: '', says: 'nothing may follow'}
- {value: '{}}', verdict: malformed, path: '', says: 'nothing may follow'}
- {value: '{} null', verdict: malformed, path: '', says: 'nothing may follow'}
- {value: '{"db": 1} {"db": 1}', verdict: malformed, path: '', says: 'nothing may follow'}
- {value: "{\"require_with_tag\": [\"a\"]}\n{\"require_with_tag\": [\"a\"]}", verdict: malformed, path: '', says: 'nothing may follow'}
- {value: "{} ", verdict: malformed, path: '', says: 'nothing may follow'}
- {value: '{}0', verdict: malformed, path: '', says: 'nothing may follow'}

# A duplicate key
- {value: '{"db": 1, "db": 1}', verdict: malformed, path: '[db]', says: 'duplicate key'}
- {value: '{"db": 1, "db": -1}', verdict: malformed, path: '[db]', says: 'duplicate key'}
- {value: '{"db": 1, "a": 0, "db": 0}', verdict: malformed, path: '[db]', says: 'duplicate key'}
- {value: '{"db": 1, "\u0064b": 1}', verdict: malformed, path: '[db]', says: 'duplicate key'}
- {value: '{"require_with_tag": ["a"], "require_with_tag": ["b"]}', verdict: malformed, path: '.require_with_tag', says: 'duplicate key'}
- {value: '{"require_without_tag": ["a"], "require_without_tag": ["b"]}', verdict: malformed, path: '.require_without_tag', says: 'duplicate key'}
- {value: '{"prefer_with_tag": ["a"], "prefer_with_tag": ["b"]}', verdict: malformed, path: '.prefer_with_tag', says: 'duplicate key'}
- {value: '{"prefer_without_tag": ["a"], "prefer_without_tag": ["b"]}', verdict: malformed, path: '.prefer_without_tag', says: 'duplicate key'}
- {value: '{"require_with_tag": [], "require_with_tag": []}', verdict: malformed, path: '.require_with_tag', says: 'duplicate key'}

# A weight that is not an integer
- {value: '{"db": 1.0}', verdict: malformed, path: '[db]', says: 'without a fraction or an exponent'}
- {value: '{"db": 0.0}', verdict: malformed, path: '[db]', says: 'without a fraction or an exponent'}
- {value: '{"db": -0.5}', verdict: malformed, path: '[db]', says: 'without a fraction or an exponent'}
- {value: '{"db": 1e2}', verdict: malformed, path: '[db]', says: 'without a fraction or an exponent'}
- {value: '{"db": 1E2}', verdict: malformed, path: '[db]', says: 'without a fraction or an exponent'}
- {value: '{"db": 1e-2}', verdict: malformed, path: '[db]', says: 'without a fraction or an exponent'}
- {value: '{"db": -1e400}', verdict: malformed, path: '[db]', says: 'without a fraction or an exponent'}
- {value: '{"db": 1e999999}', verdict: malformed, path: '[db]', says: 'without a fraction or an exponent'}
- {value: '{"db": 0e0}', verdict: malformed, path: '[db]', says: 'without a fraction or an exponent'}
- {value: '{"db": ""}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "-"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "+1"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": " 1"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "1 "}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "1.0"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "1e2"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "0x1f"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "high"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "Infinity"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "NaN"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "--1"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "1-"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "1_000"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: "{\"db\": \"١\"}", verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": "true"}', verdict: malformed, path: '[db]', says: 'written as a string must be digits'}
- {value: '{"db": true}', verdict: malformed, path: '[db]', says: 'must be an integer, not a boolean'}
- {value: '{"db": false}', verdict: malformed, path: '[db]', says: 'must be an integer, not a boolean'}
- {value: '{"db": null}', verdict: malformed, path: '[db]', says: 'must be an integer, not null'}
- {value: '{"db": []}', verdict: malformed, path: '[db]', says: 'must be an integer, not a list'}
- {value: '{"db": ["a"]}', verdict: malformed, path: '[db]', says: 'must be an integer, not a list'}
- {value: '{"db": {}}', verdict: malformed, path: '[db]', says: 'must be an integer, not an object'}
- {value: '{"db": {"a": 1}}', verdict: malformed, path: '[db]', says: 'must be an integer, not an object'}
- {value: '{"db": [1]}', verdict: malformed, path: '[db]', says: 'must be an integer, not a list'}
- {value: '{"a": 1, "db": true}', verdict: malformed, path: '[db]', says: 'must be an integer'}
- {value: '{"a": [], "db": 1}', verdict: malformed, path: '[a]', says: 'must be an integer, not a list'}
- {value: '{"db": {"a": 1, "a": 2}}', verdict: malformed, path: '[db]', says: 'not an object'}

# A weighted tag that is not a valid label name
- {value: '{"": 1}', verdict: malformed, path: '[]', says: 'is not a tag'}
- {value: '{"-a": 1}', verdict: malformed, path: '[-a]', says: 'is not a tag'}
- {value: '{"a-": 1}', verdict: malformed, path: '[a-]', says: 'is not a tag'}
- {value: '{"a b": 1}', verdict: malformed, path: '[a b]', says: 'is not a tag'}
- {value: '{"a/b": 1}', verdict: malformed, path: '[a/b]', says: 'is not a tag'}
- {value: "{\"ä\": 1}", verdict: malformed, path: "[ä]", says: 'is not a tag'}
- {value: '{".": 1}', verdict: malformed, path: '[.]', says: 'is not a tag'}
- {value: '{"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa": 1}', verdict: malformed, path: '[aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa]', says: 'is not a tag'}
- {value: '{"_a": 1}', verdict: malformed, path: '[_a]', says: 'is not a tag'}
- {value: '{"a=b": 1}', verdict: malformed, path: '[a=b]', says: 'is not a tag'}
- {value: '{"*": 1}', verdict: malformed, path: '[*]', says: 'is not a tag'}
- {value: '{"a b": 0}', verdict: malformed, path: '[a b]', says: 'is not a tag'}

# A rule whose value is not a list
- {value: '{"require_with_tag": null}', verdict: malformed, path: '.require_with_tag', says: 'must be a list of tags, not null'}
- {value: '{"require_with_tag": "web"}', verdict: malformed, path: '.require_with_tag', says: 'must be a list of tags, not a string'}
- {value: '{"require_with_tag": {"web": 1}}', verdict: malformed, path: '.require_with_tag', says: 'must be a list of tags, not an object'}
- {value: '{"require_without_tag": null}', verdict: malformed, path: '.require_without_tag', says: 'must be a list of tags, not null'}
- {value: '{"require_without_tag": "web"}', verdict: malformed, path: '.require_without_tag', says: 'must be a list of tags, not a string'}
- {value: '{"require_without_tag": {"web": 1}}', verdict: malformed, path: '.require_without_tag', says: 'must be a list of tags, not an object'}
- {value: '{"prefer_with_tag": null}', verdict: malformed, path: '.prefer_with_tag', says: 'must be a list of tags, not null'}
- {value: '{"prefer_with_tag": "web"}', verdict: malformed, path: '.prefer_with_tag', says: 'must be a list of tags, not a string'}
- {value: '{"prefer_with_tag": {"web": 1}}', verdict: malformed, path: '.prefer_with_tag', says: 'must be a list of tags, not an object'}
- {value: '{"prefer_without_tag": null}', verdict: malformed, path: '.prefer_without_tag', says: 'must be a list of tags, not null'}
- {value: '{"prefer_without_tag": "web"}', verdict: malformed, path: '.prefer_without_tag', says: 'must be a list of tags, not a string'}
- {value: '{"prefer_without_tag": {"web": 1}}', verdict: malformed, path: '.prefer_without_tag', says: 'must be a list of tags, not an object'}
- {value: '{"require_with_tag": 100}', verdict: malformed, path: '.require_with_tag', says: 'not a number'}
- {value: '{"prefer_with_tag": true}', verdict: malformed, path: '.prefer_with_tag', says: 'not a boolean'}

# A list item that is not a valid tag
- {value: '{"require_with_tag": [null]}', verdict: malformed, path: '.require_with_tag[0]', says: 'must be a tag, is null'}
- {value: '{"require_with_tag": [1]}', verdict: malformed, path: '.require_with_tag[0]', says: 'must be a tag, is a number'}
- {value: '{"require_with_tag": [true]}', verdict: malformed, path: '.require_with_tag[0]', says: 'must be a tag, is a boolean'}
- {value: '{"require_with_tag": [["a"]]}', verdict: malformed, path: '.require_with_tag[0]', says: 'must be a tag, is a list'}
- {value: '{"require_with_tag": [{}]}', verdict: malformed, path: '.require_with_tag[0]', says: 'must be a tag, is an object'}
- {value: '{"require_with_tag": [{"a": 1, "a": 1}]}', verdict: malformed, path: '.require_with_tag[0]', says: 'must be a tag, is an object'}
- {value: '{"prefer_without_tag": [""]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"prefer_without_tag": ["-a"]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"prefer_without_tag": ["a-"]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"prefer_without_tag": ["a b"]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"prefer_without_tag": [" a"]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"prefer_without_tag": ["a/b"]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: "{\"prefer_without_tag\": [\"ä\"]}", verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"prefer_without_tag": ["aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"prefer_without_tag": ["a,b"]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"prefer_without_tag": ["*"]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"prefer_without_tag": ["tag.affinity.cozystack.io/web"]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"prefer_without_tag": ["\u0000"]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"prefer_without_tag": ["web\n"]}', verdict: malformed, path: '.prefer_without_tag[0]', says: 'is not a tag'}
- {value: '{"require_with_tag": ["a", "b", ""]}', verdict: malformed, path: '.require_with_tag[2]', says: 'it is empty'}
- {value: '{"require_with_tag": ["a"], "prefer_with_tag": ["b", 1]}', verdict: malformed, path: '.prefer_with_tag[1]', says: 'must be a tag, is a number'}

# The same tag both required and forbidden
- {value: '{"require_with_tag": ["a"], "require_without_tag": ["a"]}', verdict: malformed, path: '.require_without_tag[0]', says: 'is in both'}
- {value: '{"require_without_tag": ["b", "a"], "require_with_tag": ["c", "a"]}', verdict: malformed, path: '.require_without_tag[1]', says: 'is in both'}

# A mix of both forms
- {value: '{"require_with_tag": ["a"], "db": 100}', verdict: malformed, path: '[db]', says: 'cannot be mixed'}
- {value: '{"db": 100, "require_with_tag": ["a"]}', verdict: malformed, path: '[db]', says: 'cannot be mixed'}
- {value: '{"prefer_with_tag": ["a"], "db": 0}', verdict: malformed, path: '[db]', says: 'cannot be mixed'}
- {value: '{"prefer_with_tag": [], "db": "5"}', verdict: malformed, path: '[db]', says: 'cannot be mixed'}
- {value: '{"prefer_with_tag": ["a"], "db": ["b"]}', verdict: malformed, path: '[db]', says: 'cannot be mixed'}
- {value: '{"prefer_with_tag": ["a"], "": ["b"]}', verdict: malformed, path: '[]', says: 'cannot be mixed'}
- {value: '{"prefer_with_tag": ["a"], "topologyKey": "zone"}', verdict: malformed, path: '[topologyKey]', says: 'cannot be mixed'}

# Limits: 64 tags, 16384 bytes
- {value: '{"prefer_with_tag": ["t00", "t01", "t02", "t03", "t04", "t05", "t06", "t07", "t08", "t09", "t10", "t11", "t12", "t13", "t14", "t15", "t16", "t17", "t18", "t19", "t20", "t21", "t22", "t23", "t24", "t25", "t26", "t27", "t28", "t29", "t30", "t31", "t32", "t33", "t34", "t35", "t36", "t37", "t38", "t39", "t40", "t41", "t42", "t43", "t44", "t45", "t46", "t47", "t48", "t49", "t50", "t51", "t52", "t53", "t54", "t55", "t56", "t57", "t58", "t59", "t60", "t61", "t62", "t63"]}', verdict: binary, becomes: '{"prefer_with_tag":["t00","t01","t02","t03","t04","t05","t06","t07","t08","t09","t10","t11","t12","t13","t14","t15","t16","t17","t18","t19","t20","t21","t22","t23","t24","t25","t26","t27","t28","t29","t30","t31","t32","t33","t34","t35","t36","t37","t38","t39","t40","t41","t42","t43","t44","t45","t46","t47","t48","t49","t50","t51","t52","t53","t54","t55","t56","t57","t58","t59","t60","t61","t62","t63"]}'}
- {value: '{"prefer_with_tag": ["t00", "t01", "t02", "t03", "t04", "t05", "t06", "t07", "t08", "t09", "t10", "t11", "t12", "t13", "t14", "t15", "t16", "t17", "t18", "t19", "t20", "t21", "t22", "t23", "t24", "t25", "t26", "t27", "t28", "t29", "t30", "t31", "t32", "t33", "t34", "t35", "t36", "t37", "t38", "t39", "t40", "t41", "t42", "t43", "t44", "t45", "t46", "t47", "t48", "t49", "t50", "t51", "t52", "t53", "t54", "t55", "t56", "t57", "t58", "t59", "t60", "t61", "t62", "t63", "t64"]}', verdict: malformed, path: '', says: 'more than 64 tags'}
- {value: '{"prefer_with_tag": ["t00", "t01", "t02", "t03", "t04", "t05", "t06", "t07", "t08", "t09", "t10", "t11", "t12", "t13", "t14", "t15", "t16", "t17", "t18", "t19", "t20", "t21", "t22", "t23", "t24", "t25", "t26", "t27", "t28", "t29", "t30", "t31"], "prefer_without_tag": ["u00", "u01", "u02", "u03", "u04", "u05", "u06", "u07", "u08", "u09", "u10", "u11", "u12", "u13", "u14", "u15", "u16", "u17", "u18", "u19", "u20", "u21", "u22", "u23", "u24", "u25", "u26", "u27", "u28", "u29", "u30", "u31"]}', verdict: binary, becomes: '{"prefer_with_tag":["t00","t01","t02","t03","t04","t05","t06","t07","t08","t09","t10","t11","t12","t13","t14","t15","t16","t17","t18","t19","t20","t21","t22","t23","t24","t25","t26","t27","t28","t29","t30","t31"],"prefer_without_tag":["u00","u01","u02","u03","u04","u05","u06","u07","u08","u09","u10","u11","u12","u13","u14","u15","u16","u17","u18","u19","u20","u21","u22","u23","u24","u25","u26","u27","u28","u29","u30","u31"]}'}
- {value: '{"prefer_with_tag": ["t00", "t01", "t02", "t03", "t04", "t05", "t06", "t07", "t08", "t09", "t10", "t11", "t12", "t13", "t14", "t15", "t16", "t17", "t18", "t19", "t20", "t21", "t22", "t23", "t24", "t25", "t26", "t27", "t28", "t29", "t30", "t31", "t32"], "prefer_without_tag": ["u00", "u01", "u02", "u03", "u04", "u05", "u06", "u07", "u08", "u09", "u10", "u11", "u12", "u13", "u14", "u15", "u16", "u17", "u18", "u19", "u20", "u21", "u22", "u23", "u24", "u25", "u26", "u27", "u28", "u29", "u30", "u31"]}', verdict: malformed, path: '', says: 'more than 64 tags'}
- {value: '{"prefer_with_tag": ["a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a", "a"]}', verdict: binary, becomes: '{"prefer_with_tag":["a"]}'}
- {value: '{"t00": 1, "t01": 1, "t02": 1, "t03": 1, "t04": 1, "t05": 1, "t06": 1, "t07": 1, "t08": 1, "t09": 1, "t10": 1, "t11": 1, "t12": 1, "t13": 1, "t14": 1, "t15": 1, "t16": 1, "t17": 1, "t18": 1, "t19": 1, "t20": 1, "t21": 1, "t22": 1, "t23": 1, "t24": 1, "t25": 1, "t26": 1, "t27": 1, "t28": 1, "t29": 1, "t30": 1, "t31": 1, "t32": 1, "t33": 1, "t34": 1, "t35": 1, "t36": 1, "t37": 1, "t38": 1, "t39": 1, "t40": 1, "t41": 1, "t42": 1, "t43": 1, "t44": 1, "t45": 1, "t46": 1, "t47": 1, "t48": 1, "t49": 1, "t50": 1, "t51": 1, "t52": 1, "t53": 1, "t54": 1, "t55": 1, "t56": 1, "t57": 1, "t58": 1, "t59": 1, "t60": 1, "t61": 1, "t62": 1, "t63": 1}', verdict: weighted, becomes: '{"prefer_with_tag":["t00","t01","t02","t03","t04","t05","t06","t07","t08","t09","t10","t11","t12","t13","t14","t15","t16","t17","t18","t19","t20","t21","t22","t23","t24","t25","t26","t27","t28","t29","t30","t31","t32","t33","t34","t35","t36","t37","t38","t39","t40","t41","t42","t43","t44","t45","t46","t47","t48","t49","t50","t51","t52","t53","t54","t55","t56","t57","t58","t59","t60","t61","t62","t63"]}'}
- {value: '{"t00": 1, "t01": 1, "t02": 1, "t03": 1, "t04": 1, "t05": 1, "t06": 1, "t07": 1, "t08": 1, "t09": 1, "t10": 1, "t11": 1, "t12": 1, "t13": 1, "t14": 1, "t15": 1, "t16": 1, "t17": 1, "t18": 1, "t19": 1, "t20": 1, "t21": 1, "t22": 1, "t23": 1, "t24": 1, "t25": 1, "t26": 1, "t27": 1, "t28": 1, "t29": 1, "t30": 1, "t31": 1, "t32": 1, "t33": 1, "t34": 1, "t35": 1, "t36": 1, "t37": 1, "t38": 1, "t39": 1, "t40": 1, "t41": 1, "t42": 1, "t43": 1, "t44": 1, "t45": 1, "t46": 1, "t47": 1, "t48": 1, "t49": 1, "t50": 1, "t51": 1, "t52": 1, "t53": 1, "t54": 1, "t55": 1, "t56": 1, "t57": 1, "t58": 1, "t59": 1, "t60": 1, "t61": 1, "t62": 1, "t63": 1, "t64": 1}', verdict: malformed, path: '', says: 'more than 64 tags'}
- {value: '{"t00": 0, "t01": 0, "t02": 0, "t03": 0, "t04": 0, "t05": 0, "t06": 0, "t07": 0, "t08": 0, "t09": 0, "t10": 0, "t11": 0, "t12": 0, "t13": 0, "t14": 0, "t15": 0, "t16": 0, "t17": 0, "t18": 0, "t19": 0, "t20": 0, "t21": 0, "t22": 0, "t23": 0, "t24": 0, "t25": 0, "t26": 0, "t27": 0, "t28": 0, "t29": 0, "t30": 0, "t31": 0, "t32": 0, "t33": 0, "t34": 0, "t35": 0, "t36": 0, "t37": 0, "t38": 0, "t39": 0, "t40": 0, "t41": 0, "t42": 0, "t43": 0, "t44": 0, "t45": 0, "t46": 0, "t47": 0, "t48": 0, "t49": 0, "t50": 0, "t51": 0, "t52": 0, "t53": 0, "t54": 0, "t55": 0, "t56": 0, "t57": 0, "t58": 0, "t59": 0, "t60": 0, "t61": 0, "t62": 0, "t63": 0, "t64": 0}', verdict: malformed, path: '', says: 'more than 64 tags'}
- {value: '{"prefer_with_tag": ["a"]}', pad: 16384, verdict: binary, becomes: '{"prefer_with_tag":["a"]}'}
- {value: '{"prefer_with_tag": ["a"]}', pad: 16385, verdict: malformed, path: '', says: 'larger than 16384 bytes'}
- {value: '{"a": 1}', pad: 16384, verdict: weighted, becomes: '{"prefer_with_tag":["a"]}'}
- {value: '{"a": 1}', pad: 16385, verdict: malformed, path: '', says: 'larger than 16384 bytes'}
- {value: '[]', pad: 20000, verdict: malformed, path: '', says: 'larger than 16384 bytes'}
