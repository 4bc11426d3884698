export interface KeySecret {
  name: string
  algorithm: string
  secret: string
}

/** A TSIG key as each program reads it. `meridian tsig create --format` writes the same text. */
export const keyFormats: Record<string, (key: KeySecret) => string> = {
  'BIND and nsupdate': (k) => `key "${k.name}" {\n\talgorithm ${k.algorithm};\n\tsecret "${k.secret}";\n};\n`,
  'Knot DNS': (k) => `key:\n  - id: ${k.name}\n    algorithm: ${k.algorithm}\n    secret: ${k.secret}\n`,
  NSD: (k) => `key:\n  name: "${k.name}"\n  algorithm: ${k.algorithm}\n  secret: "${k.secret}"\n`,
  certbot: (k) =>
    `dns_rfc2136_name = ${k.name}.\ndns_rfc2136_algorithm = ${k.algorithm.toUpperCase()}\ndns_rfc2136_secret = ${k.secret}\n`,
  lego: (k) =>
    `export RFC2136_TSIG_KEY=${k.name}.\nexport RFC2136_TSIG_ALGORITHM=${k.algorithm}.\nexport RFC2136_TSIG_SECRET=${k.secret}\n`,
  'One line, for knsupdate and dig -y': (k) => `${k.algorithm}:${k.name}:${k.secret}\n`,
  'The secret alone': (k) => k.secret,
}
