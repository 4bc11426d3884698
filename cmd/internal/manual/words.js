// The English that the search knows.
"use strict";

// stopWords say nothing about the subject of a question.
const stopWords = new Set(
  `a about actually also am an and any anything are aren as at be been being between but by can cannot could d did didn
  difference do does doesn doing don even for from get gets getting got had happen happens has have having how i if in
  instead into is isn it its just let like ll m made make me meridian might must my need needs of on onto or our
  please possible put re really s shall should so some somebody someone something support supported supports t tell
  than that the their them then there these they this those though to us use using ve via want was way we were what
  when where whether which while will with without won would you your`.split(/\s+/),
);

// spellings turn the other ways to write a term into one word, in the manual and in questions alike.
const spellings = [
  [/\bfail(s|ed|ing)?[ -](over|back)\b/g, "fail$2"],
  [/\broll(s|ed|ing)?[ -](back|out)\b/g, "roll$2"],
  [/\b(back|set)(s|ed|t?ing)?[ -]up\b/g, "$1up"],
  [/\b(log|sign)(ged|ging)?[ -]in\b/g, "login"],
  [/\bsingle sign[ -]on\b/g, "sso"],
  [/\bdata[ -]?cent(er|re)/g, "datacentre"],
  [/\b(name|host) (server|name)/g, "$1$2"],
  [/\bhealthcheck/g, "health check"],
  [/\broute 53\b/g, "route53"],
  [/\be-mail/g, "email"],
  [/\bread[ -]only\b/g, "readonly"],
  [/\b(turn|switch) on\b/g, "enable"],
  [/\b(turn|switch) off\b/g, "disable"],
  [/\b(shut ?down|power off)\b/g, "shutdown"],
  [/\bazure ad\b/g, "entra"],
  [/\bsplit[ -]brain\b/g, "partition"],
  [/\bmulti[ -]?cloud\b/g, "two clouds"],
  [/\bdual[ -]stack\b/g, "ipv6"],
  [/\bauto[ -]scal/g, "autoscal"],
  [/\bas number/g, "asn"],
  [/\blicenc/g, "licens"],
  [/\bpercentage|%/g, " percent"],
];

// Each line of synonyms lists words that can stand for each other.
const synonyms = `
  add create new another register
  remove delete decommission retire deregister
  change edit update modify
  upgrade update
  setup configure enable
  setup add
  one single
  disable pause suspend stop
  see show view list find
  undo rollback revert
  restore recover rebuild
  rotate roll rollover renew
  migrate import
  import adopt
  move shift switch redirect migrate
  route steer send sent direct
  preview plan dry
  drill rehearse simulate practice practise chaos
  drain evacuate maintenance offline
  drain disable
  restart reboot reload
  install deploy
  server endpoint backend origin instance machine host vm
  node nameserver member
  region datacentre site location dc
  zone domain
  client user visitor customer
  colleague teammate coworker account user
  all every everything
  monitor probe check
  down dead die dies fail unhealthy outage crash broken
  flap flip bounce oscillate unstable
  unreliable flaky intermittent brownout partial
  lost lose forgot forgotten
  notification notify alert paged alarm
  email smtp
  sso oidc okta entra keycloak saml ldap
  role permission rbac privilege
  secret credential password
  tls ssl https
  certificate cert
  acme letsencrypt certbot
  nearest closest proximity
  geo geographic geodns geoip geolocation country continent
  europe european eu
  weight percent split ratio
  sticky affinity persistence
  standby passive fallback spare
  inside internal private intranet lan vpn
  outside external public
  answer response reply return
  apex root naked bare
  ip address
  ipv6 aaaa
  uptime availability sla slo
  incident outage postmortem
  majority quorum
  capacity overload shed overflow spill spillover
  flood ddos attack amplification
  fast quick quickly faster soon speed
  slow long delay time
  throughput qps performance benchmark
  memory ram
  cpu core hardware
  limit maximum max
  prevent refuse block protect forbid guardrail
  mistake accident accidentally typo
  approve review approval
  old stale cached outdated
  wrong incorrect unexpected
  compare comparison versus vs alternative better
  configuration config settings
  ui gui dashboard console interface
  cli command terminal
  kubernetes k8s helm
  container docker podman
  terraform opentofu
  postgres postgresql
  mysql mariadb
  database db
  primary master
  secondary slave
  ecs subnet
  lift undrain cancel
  cancel abort
  lost gone dead
  gradual slowly ramp
  freeze holiday
  scope tenant tenancy team
  bandwidth egress
  daily nightly
  schedule recurring regular periodic cron weekly monthly
  export download
  transfer axfr ixfr
  flatten alias aname
  elb alb nlb
  git gitops
  concept architecture overview
  tutorial quickstart
  icmp ping
  asn isp
  silence mute
  delegate glue registrar
  java jvm
  arm arm64 aarch64
  amd64 x86
`
  .trim()
  .split("\n");
