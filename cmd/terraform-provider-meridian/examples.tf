# One example of each resource and data source. The pages in docs/ quote these blocks, and a test applies them together.

resource "meridian_zone" "main" {
  name        = "example.com"
  nameservers = ["ns1.example.net", "ns2.example.net"]
}

resource "meridian_record_set" "mail" {
  zone    = meridian_zone.main.id
  name    = "@"
  type    = "MX"
  ttl     = 3600
  records = ["10 mx1.example.net", "20 mx2.example.net"]
}

resource "meridian_region" "us" {
  name          = "us-east"
  place         = { iata = "IAD" }
  provider_name = "aws"

  lifecycle {
    create_before_destroy = true
  }
}

resource "meridian_provider" "aws" {
  name       = "aws"
  down_when  = "50%"
  depends_on = [meridian_region.us]
}

resource "meridian_monitor" "web" {
  name     = "web"
  https    = { host = "www.example.com", path = "/healthz" }
  interval = "5s"

  lifecycle {
    create_before_destroy = true
  }
}

resource "meridian_pool" "web" {
  name    = "web"
  region  = meridian_region.us.id
  monitor = meridian_monitor.web.id
  endpoints = [
    { name = "a", address = "192.0.2.10" },
    { name = "b", address = "192.0.2.11", weight = 2 },
  ]

  lifecycle {
    create_before_destroy = true
  }
}

resource "meridian_endpoint" "c" {
  pool    = meridian_pool.web.id
  name    = "c"
  address = "192.0.2.12"

  lifecycle {
    create_before_destroy = true
  }
}

resource "meridian_template" "nearest" {
  name  = "nearest"
  steer = { nearest = [{ pool = meridian_pool.web.id }] }

  lifecycle {
    create_before_destroy = true
  }
}

resource "meridian_service" "www" {
  name  = "www.${meridian_zone.main.id}"
  steer = { template = meridian_template.nearest.id }
}

resource "meridian_place" "office" {
  cidr    = "203.0.113.0/24"
  country = "DE"
}

resource "meridian_safety_rule" "one_region" {
  name       = "one-region"
  at_least   = { regions = 1 }
  depends_on = [meridian_service.www]
}

resource "meridian_review_rule" "four_eyes" {
  name      = "four-eyes"
  kinds     = ["zone", "service", "pool"]
  approvals = 1
}

resource "meridian_drill_plan" "weekly" {
  name       = "weekly"
  evacuate   = ["region/${meridian_region.us.id}"]
  hold       = "15m"
  rto        = "90s"
  depends_on = [meridian_pool.web]
}

resource "meridian_secret" "slack" {
  name             = "slack-url"
  value_wo         = var.slack_url
  value_wo_version = 1
}

resource "meridian_notification" "chat" {
  name  = "chat"
  slack = { url = { secret = meridian_secret.slack.id } }
}

resource "meridian_tsig_key" "transfer" {
  name = "transfer"
}

resource "meridian_zone_transfer" "provider" {
  name        = "provider"
  zones       = [meridian_zone.main.id]
  secondaries = ["192.0.2.53"]
  key         = meridian_tsig_key.transfer.id
}

resource "meridian_secondary_zone" "org" {
  name      = "example.org"
  primaries = ["192.0.2.53"]
  key       = meridian_tsig_key.transfer.id
}

resource "meridian_signing_policy" "main" {
  name         = meridian_zone.main.id
  keys         = "split"
  zsk_lifetime = "90d"
}

resource "meridian_token" "dashboard" {
  name       = "dashboard"
  role       = "viewer"
  expires_in = "90d"
}

data "meridian_zone" "main" {
  name = "example.com"
}

data "meridian_region" "us" {
  name = "us-east"
}

data "meridian_pool" "web" {
  name = "web"
}

data "meridian_service" "www" {
  name = "www.example.com"
}

data "meridian_nameservers" "main" {
  zone = "example.com"
}

data "meridian_ds_records" "main" {
  zone = "example.com"
}

data "meridian_health" "web" {
  pool = "web"
}

variable "slack_url" {
  type      = string
  ephemeral = true
}
