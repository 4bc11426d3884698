import { safeDefaultsLevel } from '../../../api/defaults'
import { useForm } from '../fields/context'
import { Field } from '../fields/Fields'
import { Grid, More, Section } from '../fields/layout'
import { type Spec, lacks } from '../fields/spec'
import { type Json, isObject, listOf, valueAt } from '../model/json'
import { followHostname, nameOf, withMonitor, withRelated } from '../model/objects'
import { InsideSection, isInsideOnly } from './Inside'
import { Branch, LastResort, lastResort } from './Steering'
import { ZoneChoice } from './ZoneChoice'

const at = '/services/0'
const ttl: Spec = {
  key: 'ttl/max',
  short: 'max',
  label: 'TTL',
  type: 'duration',
  hint: '30s',
  legacyHint: '60s',
  help: 'How long resolvers cache an answer',
}

const options: Spec[] = [
  { key: 'names', label: 'Additional hostnames', type: 'words', help: 'Separate with commas', wide: true },
  {
    key: 'ttl/min',
    short: 'max',
    label: 'Minimum TTL',
    type: 'duration',
    hint: 'Same as the TTL',
    help: 'A shorter TTL that Meridian uses while servers are failing or recovering',
  },
  { key: 'answers', label: 'Servers per answer', type: 'number', hint: '1' },
  {
    key: 'families',
    label: 'IPv4 and IPv6',
    type: 'choice',
    hint: 'IPv6 follows IPv4',
    legacyHint: 'Prefer regions with both',
    options: { together: 'Prefer regions with both', independent: 'Steer independently' },
  },
  lastResort,
  {
    label: 'Sticky answers',
    keys: ['sticky'],
    variants: [
      { label: 'Off', is: lacks('sticky'), start: () => ({}) },
      {
        label: 'By client network',
        help: 'Clients in the same /24 (IPv4) or /56 (IPv6) network keep getting the same server.',
        is: (o) => o.sticky === 'client',
        start: () => ({ sticky: 'client' }),
      },
      {
        label: 'By custom prefix',
        is: (o) => isObject(o.sticky),
        start: () => ({ sticky: { ipv4: 24, ipv6: 56 } }),
        fields: [
          { key: 'sticky/ipv4', label: 'IPv4 prefix length', type: 'number', hint: '24', keep: 'sticky' },
          { key: 'sticky/ipv6', label: 'IPv6 prefix length', type: 'number', hint: '56', keep: 'sticky' },
        ],
      },
    ],
  },
]

const responsiveLevel = 15 // the feature level that this lastResort needs

/** The keys that `meridian service create` writes at a level that lacks their defaults. */
function legacySettings(level: number): Json {
  return level < responsiveLevel ? { ttl: 30 } : { ttl: 30, lastResort: 'responsive' }
}

/** A service that fails over between two pools. In an empty cluster it brings the pools and a monitor along. */
export function newService(config: Json, starter: Json, level: number): Json {
  const settings = level < safeDefaultsLevel ? legacySettings(level) : {}
  const doc: Json = {
    services: [{ name: '', ...settings, steer: { failover: [{ pool: '' }, { pool: '' }] } }],
  }
  if (listOf(config.pools).length > 0) return doc
  if (listOf(config.monitors).length === 0) doc.monitors = [starter]
  return [0, 1].reduce(
    (d, i) => withMonitor(withRelated(d, config, 'pools', `${at}/steer/failover/${i}/pool`), config, starter),
    doc,
  )
}

export function ServiceForm() {
  const { doc, base, config, zones } = useForm()
  const hostname: Spec = {
    key: 'name',
    label: 'Hostname',
    hint: base ? nameOf(valueAt(doc, at)) : `app.${zones[0]?.replace(/\.$/, '') ?? 'example.com'}`,
    help: 'The DNS name that clients look up',
    required: !valueAt(doc, `${at}/names`),
    fixed: !!base,
    wide: true,
  }
  return (
    <>
      <Section title="Service" at={at}>
        <Grid at={at} specs={[ttl]}>
          <Field at={at} spec={hostname} after={(next) => followHostname(doc, next, config)} />
        </Grid>
        <ZoneChoice />
        <More label="Service options" at={at} specs={options} />
      </Section>
      <Section
        title="Steering"
        about="Choose how clients are sent to pools. A branch, such as Failover or Nearest, chooses between the pools or further branches below it."
      >
        {isInsideOnly(doc, at) ? (
          <p className="edit-note">Queries from outside your networks get no records.</p>
        ) : (
          <Branch at={`${at}/steer`} name="steering" />
        )}
        <LastResort at={at} name="the service" />
      </Section>
      <InsideSection at={at} />
    </>
  )
}
