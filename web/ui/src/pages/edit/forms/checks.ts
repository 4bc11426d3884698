import { type FieldSpec, has, lacks, secret, under } from '../fields/spec'

/** A kind of monitor: the fields shown at once, and groups of optional fields by heading. */
export interface Check {
  label: string
  about: string
  main: FieldSpec[]
  more?: Record<string, FieldSpec[]>
}

const port = (standard?: number): FieldSpec => ({
  key: 'port',
  label: 'Port',
  type: 'number',
  hint: standard?.toString(),
  required: !standard,
})
const serviceHelp = '{service} stands for the first service, by name, that uses the pool'
const sni: FieldSpec = {
  key: 'sni',
  label: 'Server name (SNI)',
  help: 'The hostname to send in the TLS handshake and to expect in the certificate',
}
const legacyTLS: FieldSpec = {
  key: 'legacyTLS',
  label: 'Allow old TLS servers',
  type: 'flag',
  help: 'Also accepts TLS 1.0 and 1.1, RSA key exchange, renegotiation, and certificates that have only a common name. It shortens the handshake too, for firewalls that stall a long one.',
}
const trust = [secret('ca', 'CA certificates'), secret('clientCertificate', 'Client certificate and key'), legacyTLS]
const insecure: FieldSpec = { key: 'insecure', label: 'Skip certificate verification', type: 'flag' }
const tlsModes = { require: 'On, without verification', disable: 'Off' }
const tlsMode: FieldSpec = { key: 'tls', label: 'TLS', type: 'choice', hint: 'On, verified', options: tlsModes }
const user: FieldSpec = { key: 'user', label: 'User' }
const password = secret('password', 'Password')
const roles = { primary: 'Must be the primary', replica: 'Must be a replica' }
const role: FieldSpec = {
  key: 'role',
  label: 'Role',
  type: 'choice',
  hint: 'Do not check',
  options: { observe: 'Detect the role', ...roles },
}
const maxLag: FieldSpec = {
  key: 'maxLag',
  label: 'Maximum replica lag',
  type: 'duration',
  hint: 'No limit',
  when: has('role'),
}
const certificates = { Certificates: [sni, ...trust] }

const web = (label: string, standard: number, more: Check['more']): Check => ({
  label,
  about: 'Sends a request and checks the response.',
  main: [
    { key: 'path', label: 'Path', hint: '/', when: lacks('roles') },
    port(standard),
    {
      key: 'host',
      label: 'Host header',
      hint: 'The server’s address',
      help: 'The name that clients use, such as www.example.com',
    },
  ],
  more: {
    Request: [
      { key: 'method', label: 'Method', type: 'choice', hint: 'GET', options: ['HEAD', 'POST', 'OPTIONS'] },
      { key: 'version', label: 'HTTP version', type: 'choice', hint: '1.1', options: ['2'] },
      { key: 'followRedirects', label: 'Redirects to follow', type: 'number', hint: '0' },
      {
        key: 'requestHeaders',
        label: 'Request headers',
        type: 'headers',
        help: 'One “Name: value” per line. Every viewer can read these.',
        wide: true,
      },
      secret('authorization', 'Authorization header'),
      {
        key: 'secretHeaders',
        label: 'Secret headers',
        type: 'secretHeaders',
        help: 'Request headers whose values are stored secrets, such as an API key',
        wide: true,
      },
      { key: 'requestBody', label: 'Request body', type: 'verbatim', wide: true, when: (o) => o.method === 'POST' },
    ],
    'Expected response': [
      { key: 'status', label: 'Status codes', type: 'numbers', hint: '200', help: 'For example 200-299, 301' },
      { key: 'body/contains', label: 'Body contains', type: 'verbatim', help: 'Within the first 64 KiB' },
      { key: 'body/matches', label: 'Body matches', help: 'A regular expression (RE2)' },
      { key: 'body/json/path', label: 'JSON path', help: 'For example $.status' },
      { key: 'body/json/equals', label: 'JSON value', when: has('body/json') },
      {
        key: 'headers',
        label: 'Response headers',
        type: 'headers',
        help: 'One “Name: regular expression” per line',
        wide: true,
      },
      { key: 'maxLatency', label: 'Maximum response time', type: 'duration', hint: 'The timeout' },
      {
        key: 'roles/primary',
        label: 'Path for a database primary',
        help: 'Meridian requests this URL path from each server to find out whether it is the primary. For Patroni, enter /primary',
      },
      {
        key: 'roles/replica',
        label: 'Path for a database replica',
        help: 'Meridian requests this URL path from each server to find out whether it is a replica. For Patroni, enter /replica',
      },
    ],
    ...more,
  },
})

const exchange = (label: string, about: string): Check => ({
  label,
  about,
  main: [
    port(),
    { key: 'send', label: 'Text to send', type: 'verbatim' },
    { key: 'expect', label: 'Reply contains', type: 'verbatim' },
  ],
  more: {
    'Binary data and patterns': [
      { key: 'sendHex', label: 'Bytes to send', help: 'In hexadecimal' },
      { key: 'expectHex', label: 'Reply contains bytes', help: 'In hexadecimal' },
      { key: 'matches', label: 'Reply matches', help: 'A regular expression (RE2)' },
    ],
  },
})

const sql = (label: string, standard: number, database: string): Check => ({
  label,
  about: 'Logs in and runs a query.',
  more: { Certificates: [sni, secret('pin', 'Pinned certificates or keys'), ...trust] },
  main: [
    { ...user, required: true },
    password,
    { key: 'database', label: 'Database', hint: database },
    port(standard),
    tlsMode,
    role,
    maxLag,
  ],
})

export const checks: Record<string, Check> = {
  https: web('HTTPS', 443, { Certificates: [sni, ...trust, insecure] }),
  http: web('HTTP', 80, {}),
  tcp: exchange('TCP', 'Opens a connection, and can check the greeting or a reply.'),
  tls: {
    label: 'TLS',
    about: 'Checks the handshake and the certificate.',
    main: [
      port(443),
      { ...sni, help: serviceHelp },
      { key: 'minDaysLeft', label: 'Minimum days until expiry', type: 'number', hint: '0' },
    ],
    more: {
      Certificates: [
        {
          key: 'alpn',
          label: 'ALPN protocols',
          type: 'words',
          help: 'The check fails unless the server accepts one of these',
        },
        ...trust,
        insecure,
      ],
    },
  },
  icmp: { label: 'Ping (ICMP)', about: 'Sends an echo request.', main: [] },
  dns: {
    label: 'DNS',
    about: 'Sends a query and checks the response.',
    main: [
      { key: 'name', label: 'Query name', required: true, help: serviceHelp },
      {
        key: 'type',
        label: 'Record type',
        type: 'choice',
        hint: 'A',
        options: 'AAAA CAA CNAME DNSKEY DS HTTPS MX NAPTR NS PTR SOA SRV SVCB TLSA TXT'.split(' '),
      },
      port(53),
    ],
    more: {
      'Query and response': [
        { key: 'protocol', label: 'Protocol', type: 'choice', hint: 'UDP', options: { tcp: 'TCP' } },
        {
          key: 'rcode',
          label: 'Response codes',
          type: 'choices',
          hint: 'NOERROR',
          options: 'NOERROR FORMERR SERVFAIL NXDOMAIN NOTIMP REFUSED'.split(' '),
        },
        {
          key: 'answers',
          label: 'Accepted answers',
          type: 'lines',
          hint: 'Any',
          help: 'One per line, as in a zone file',
        },
        { key: 'recursion', label: 'Request recursion', type: 'flag' },
      ],
    },
  },
  grpc: {
    label: 'gRPC',
    about: 'Calls the standard gRPC health service.',
    main: [
      port(),
      { key: 'service', label: 'gRPC service', hint: 'The whole server' },
      { key: 'host', label: 'Host (authority)', hint: 'The server name or address', help: serviceHelp },
      { key: 'tls', label: 'Use TLS', type: 'flag' },
    ],
    more: { Certificates: [sni, ...trust, insecure] },
  },
  udp: exchange('UDP', 'Sends a datagram and checks the reply.'),
  postgres: sql('PostgreSQL', 5432, 'postgres'),
  mysql: sql('MySQL', 3306, 'None'),
  redis: {
    label: 'Redis',
    about: 'Sends PING.',
    main: [{ ...user, hint: 'default' }, password, port(6379), tlsMode, role, maxLag],
    more: {
      ...certificates,
      Sentinels: under('sentinels', [
        { key: 'master', label: 'Master name' },
        {
          key: 'addresses',
          label: 'Sentinel addresses',
          type: 'words',
          help: 'HOST or HOST:PORT, separated by commas',
          wide: true,
        },
        { ...user, label: 'Sentinel user' },
        secret('password', 'Sentinel password'),
        {
          ...tlsMode,
          label: 'Sentinel TLS',
          hint: 'Same as the server',
          options: { verify: 'On, verified', ...tlsModes },
        },
        secret('ca', 'Sentinel CA certificates'),
        secret('clientCertificate', 'Sentinel client certificate'),
      ]),
    },
  },
  cassandra: {
    label: 'Cassandra or ScyllaDB',
    about: 'Runs a query.',
    main: [user, password, port(9042), tlsMode],
    more: {
      'Custom query': [
        { key: 'query', label: 'Query', help: 'A SELECT statement', wide: true },
        {
          key: 'consistency',
          label: 'Consistency',
          type: 'choice',
          hint: 'LOCAL_QUORUM',
          options: 'ONE TWO THREE QUORUM ALL EACH_QUORUM LOCAL_ONE'.split(' '),
        },
      ],
      ...certificates,
    },
  },
  mongodb: {
    label: 'MongoDB',
    about: 'Asks the server whether it is the primary or a replica.',
    more: certificates,
    main: [port(27017), tlsMode, { ...role, hint: 'Detect the role', options: roles }, { ...maxLag, when: undefined }],
  },
  exec: {
    label: 'Command',
    about: 'Runs a program. The check passes if the program exits with status 0.',
    main: [
      {
        key: 'command',
        label: 'Command',
        type: 'lines',
        required: true,
        wide: true,
        help: 'On the first line, enter the name of a program listed under probing.exec in node.yaml. Then add one argument per line.',
      },
    ],
  },
  signal: {
    label: 'External signal',
    about: 'Meridian sends no probes. Instead, your own monitoring tells the Meridian API whether the server is up.',
    main: [
      { key: 'name', label: 'Signal name', required: true },
      {
        key: 'whenStale',
        label: 'If the signal is stale',
        type: 'choice',
        hint: 'Keep the last state',
        options: { up: 'Treat as up', down: 'Treat as down', unknown: 'Treat as unknown' },
      },
    ],
  },
}
