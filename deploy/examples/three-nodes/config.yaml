regions:
  - {name: us-east, place: {iata: IAD}, provider: aws}
  - {name: eu-central, place: {iata: FRA}, provider: gcp}
  - {name: ap-southeast, place: {iata: SIN}, provider: azure}
monitors:
  - {name: web, http: {port: 8080, path: /healthz}, interval: 5s}
pools:
  - {name: web-us, region: us-east, monitor: web, endpoints: [{name: a, address: 192.0.2.10}, {name: b, address: 192.0.2.11}]}
  - {name: web-eu, region: eu-central, monitor: web, endpoints: [{name: a, address: 198.51.100.10}]}
  - {name: web-ap, region: ap-southeast, monitor: web, endpoints: [{name: a, address: 203.0.113.10}]}
services:
  - name: www.example.com
    steer:
      nearest:
        - {pool: web-us}
        - {pool: web-eu}
        - {pool: web-ap}
safetyRules:
  - {name: two-regions, service: www.example.com, atLeast: {regions: 2}}
