drillPlans:
  - name: leave-us-east
    title: Leave us-east, and tell the customers
    rto: 30s
    steps:
      - {name: leave, drain: [region/us-east]}
      - {name: announce, webhook: {url: "http://127.0.0.1:8090/status"}}
      - {name: moved, window: true}
      - {name: stay, wait: 5s}
      - {name: return, restore: leave}
