---
- number: 41
  time: "2023-11-14T22:13:20Z"
  node: "n3"
  epoch: 6
  rule: null
  code: null
  what: "pauses the cluster"
  facts: []
  requested_by: "alice@ops"
- number: 42
  time: "2023-11-14T22:13:20.042Z"
  node: "n3"
  epoch: 7
  rule: "C03"
  code: null
  what: "ends the lease of epoch 7, which n1 held"
  facts:
  - "no renewal of n1 was applied for 6012 ms; the lease lasts 6000 ms"
  requested_by: null
- number: 43
  time: "2023-11-14T22:13:20.043Z"
  node: "n3"
  epoch: 7
  rule: "C09"
  code: null
  what: "grants the lease of epoch 8 to n2: the lease of n1 expired"
  facts:
  - "n2 promised, with WAL up to 0/3000148 on timeline 7 and priority 50"
  - "n1 is out of reach"
  requested_by: null
- number: 44
  time: "2023-11-14T22:13:20.044Z"
  node: "n2"
  epoch: 8
  rule: "N34"
  code: null
  what: "the holder's server is in recovery: promote"
  facts: []
  requested_by: null
