regions:
  - {name: us-east, place: {iata: IAD}, provider: aws, azs: [a, b], capacity: 1500}
  - {name: eu-central, place: {iata: FRA}, provider: gcp, capacity: 1300}
  - {name: ap-southeast, place: {iata: SIN}, provider: azure, capacity: 1200}
monitors:
  - {name: web, http: {port: 8000, path: /healthz, host: www.example.com}, interval: 1s, timeout: 500ms, fall: 3, confirm: 500ms, rise: 2, maxFailureRate: 20%}
pools:
  - {name: web-us-east, region: us-east, monitor: web, endpoints: [{name: a, address: 127.0.1.1, az: a}]}
  - {name: web-eu-central, region: eu-central, monitor: web, endpoints: [{name: a, address: 127.0.2.1}]}
  - {name: web-ap-southeast, region: ap-southeast, monitor: web, endpoints: [{name: a, address: 127.0.3.1}]}
services:
  - name: www.example.com
    ttl: 5
    steer:
      nearest:
        - {pool: web-us-east}
        - {pool: web-eu-central}
        - {pool: web-ap-southeast}
