---
command: "restart"
dry_run: true
succeeded: true
restarted: []
stopped_at: null
reason: null
left:
- "n2"
- "n3"
- "n1"
keeps_timeline: false
elapsed_ms: 0
---
command: "restart"
dry_run: false
succeeded: true
restarted:
- "n2"
- "n3"
- "n1"
stopped_at: null
reason: null
left: []
keeps_timeline: false
elapsed_ms: 4210
---
command: "restart"
dry_run: false
succeeded: false
restarted:
- "n2"
stopped_at: "n3"
reason: "it was stopped, and has not come back"
left:
- "n1"
keeps_timeline: null
elapsed_ms: 12100
