/** The manual's page for each topic: a file of docs/ without ".md", and perhaps an anchor. A test checks that each exists. */
export const topics = {
  troubleshooting: 'operate/troubleshooting',
  down: 'operate/troubleshooting#a-server-is-down',
  unknown: 'operate/troubleshooting#servers-stay-unknown',
  unreliable: 'operate/troubleshooting#a-pool-is-unreliable',
  errors: 'traffic/health#errors-that-probes-cannot-see',
  connections: 'start/prepare',
  renewals: 'zones/certificates#keep-certificates-renewing',
  leaderless: 'operate/troubleshooting#writes-fail',
  failover: 'operate/failover',
  evidence: 'traffic/drain#measure-the-traffic',
} as const

export type Topic = keyof typeof topics

/** The manual's page for each page of the UI and those below it. The first match counts. */
export const pageManuals: readonly (readonly [RegExp, string])[] = [
  [/^\/health/, 'traffic/health'],
  [/^\/incidents/, 'operate/incidents'],
  [/^\/controls/, 'traffic/drain'],
  [/^\/((new|edit)\/)?monitor/, 'traffic/monitors'],
  [/^\/((new|edit)\/)?region/, 'start/tasks#add-a-region-or-data-centre'],
  [/^\/((new|edit)\/)?(service|template|pool|endpoint)/, 'traffic/steering'],
  [/^\/((new|edit)\/)?safety-rule/, 'change/safety'],
  [/^\/((new|edit)\/)?drill/, 'traffic/drills'],
  [/^\/(new|edit)\/secondary-zone/, 'zones/secondary'],
  [/^\/(new|edit)\/zone-transfer/, 'zones/transfers'],
  [/^\/zones\/[^/]+\/dnssec/, 'zones/dnssec'],
  [/^\/zones/, 'zones/zones'],
  [/^\/changes\/(history|audit)/, 'change/configuration#see-the-history-of-changes'],
  [/^\/changes/, 'change/safety#propose-review-and-publish'],
  [/^\/what-if/, 'traffic/steering#explain-an-answer'],
  [/^\/capacity/, 'traffic/capacity'],
  [/^\/queries/, 'operate/monitoring#log-queries-with-dnstap'],
  [/^\/cluster/, 'operate/nodes'],
  [/^\/notifications/, 'operate/notifications'],
  [/^\/access/, 'operate/access'],
  [/^\/cli$/, 'operate/access#log-in-from-the-command-line'],
]

/** The address of the manual's page for a topic. */
export const manualOn = (topic: Topic) => `/docs/${topics[topic]}`

/** The address of the manual's page for a path of the UI. */
export const manualFor = (path: string) =>
  `/docs/${pageManuals.find(([pattern]) => pattern.test(path))?.[1] ?? 'operate/ui'}`

/** The address of the manual's results for a question. */
export const manualSearch = (q: string) => `/docs/search?${new URLSearchParams({ q })}`
