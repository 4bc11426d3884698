---
'':
  - type: NS
    values: [ns1.shop.example., ns2.example.net.]
  - type: MX
    ttl: 600
    values:
      - {exchange: mail.shop.example., preference: 10}
      - {value: backup.example.net., priority: 20}
  - type: TXT
    value: v=spf1 mx\; "quoted" -all
  - type: CAA
    value: {flags: 0, tag: issue, value: ca.example.net}
ns1: {type: A, value: 192.0.2.53}
mail: {type: A, value: 192.0.2.25}
_sip._tcp:
  type: SRV
  values: [{priority: 10, weight: 5, port: 5060, target: mail.shop.example.}]
alias: {type: ALIAS, value: elsewhere.example.net.}
www:
  - type: A
    ttl: 60
    octodns:
      healthcheck: {host: www.shop.example, path: /healthz, port: 8443, protocol: HTTPS}
    dynamic:
      pools:
        na:
          fallback: eu
          values: [{value: 192.0.2.1, weight: 3}, {value: 192.0.2.2, weight: 1}]
        eu:
          values: [{value: 198.51.100.1}]
        office:
          fallback: na
          values: [{value: 203.0.113.1, status: up}]
      rules:
        - {subnets: [203.0.113.0/24], pool: office}
        - {geos: [NA-US-CA, NA-CA, SA], pool: na}
        - {pool: eu}
    values: [192.0.2.1, 198.51.100.1]
  - type: AAAA
    ttl: 60
    octodns:
      healthcheck: {host: www.shop.example, path: /healthz, port: 8443, protocol: HTTPS}
    dynamic:
      pools:
        na:
          fallback: eu
          values: [{value: "2001:db8::1", weight: 3}, {value: "2001:db8::2", weight: 1}]
        eu:
          values: [{value: "2001:db8:1::1"}]
        office:
          fallback: na
          values: [{value: "2001:db8:9::1", status: up}]
      rules:
        - {subnets: [203.0.113.0/24], pool: office}
        - {geos: [NA-US-CA, NA-CA, SA], pool: na}
        - {pool: eu}
    value: 2001:db8::1
cdn:
  type: CNAME
  dynamic:
    pools:
      one: {values: [{value: one.cdn.example.net., weight: 2}, {value: two.cdn.example.net.}]}
    rules: [{pool: one}]
  value: one.cdn.example.net.
