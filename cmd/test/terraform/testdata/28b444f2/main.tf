resource "meridian_zone" "z" {
  name        = "example.com"
  nameservers = ["ns1.example.net", "NS2.example.net."]
}

resource "meridian_record_set" "txt" {
  for_each = {
    dkim    = "v=DKIM1; p=${join("", [for i in range(244) : "k"])}\"\"rest"
    strings = "\"a\" \"b\""
    json    = "{\"a\":\"\"}"
    empty   = "key=\"\""
    host    = "lb.example.net"
  }

  zone    = meridian_zone.z.id
  name    = "${each.key}.example.com"
  type    = "TXT"
  ttl     = 300
  records = [each.value]
}

resource "meridian_record_set" "mail" {
  zone    = meridian_zone.z.id
  name    = "@"
  type    = "mx"
  ttl     = 300
  records = ["20 MX2.example.net.", "10 mx1.example.net."]
}

resource "meridian_record_set" "shop" {
  zone    = meridian_zone.z.id
  name    = "Shop.example.com."
  type    = "CNAME"
  ttl     = 300
  records = ["lb.example.net."]
}

resource "meridian_pool" "web" {
  name      = "web"
  endpoints = [{ name = "a", address = "192.0.2.1" }]
}

resource "meridian_endpoint" "b" {
  pool    = meridian_pool.web.id
  name    = "b"
  address = "2001:DB8::0:2"
}

resource "meridian_service" "www" {
  name  = "www.${meridian_zone.z.id}"
  names = ["alias.example.com"]
  ttl   = "60s"
  steer = { pool = meridian_pool.web.id }
}
