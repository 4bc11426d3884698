import { useForm } from '../fields/context'
import { Fields } from '../fields/Fields'
import { More } from '../fields/layout'
import { Name } from '../fields/Name'
import { type FieldSpec, type Spec, type VariantSpec, has, keysIn, under } from '../fields/spec'
import { detectionText } from '../model/detection'
import { type Json, isObject, objectOf, only, valueAt } from '../model/json'
import { checks } from './checks'

export const probeTarget: FieldSpec[] = [
  { key: 'address', label: 'Probe address', hint: 'The server’s address' },
  { key: 'port', label: 'Probe port', type: 'number', hint: 'The monitor’s port' },
]

const timing: Spec[] = [
  { key: 'interval', label: 'Interval', type: 'duration', hint: '10s', help: '200ms to 1h' },
  { key: 'timeout', label: 'Timeout', type: 'duration', hint: 'Half the interval, up to 5s' },
  { key: 'fall', label: 'Failures until down', type: 'number', hint: '3' },
  {
    key: 'confirm',
    label: 'Confirm failures every',
    type: 'duration',
    hint: '1s',
    legacyHint: 'Off',
    help: 'When a health check fails, the nodes repeat it at this interval to confirm the failure. If the interval is too short, a quick restart of your server can cause an automatic failover. Enter off to wait a whole interval instead. It is off by default if you set a hold-down, manual resume, only one server up, or more than 3 failures.',
  },
  { key: 'rise', label: 'Successes until up', type: 'number', hint: '2' },
  {
    key: 'maxFailureRate',
    label: 'Maximum failure rate',
    type: 'percent',
    hint: '20%',
    legacyHint: 'Off',
    help: 'Clients leave a server or pool that fails more than this share of its health checks, if they have a clearly better place to go. Enter off to keep them there. It is off by default if you invert the result, or allow only one server to be up.',
  },
]

const recovery: Spec[] = [
  { key: 'holdDown', label: 'Stay down for at least', type: 'duration', hint: '0s' },
  { key: 'ramp', label: 'Return traffic over', type: 'duration', hint: '0s' },
  { key: 'resume', label: 'Resume', type: 'choice', hint: 'Automatically', options: { manual: 'Manually' } },
  {
    key: 'invert',
    label: 'Invert the result',
    type: 'flag',
    help: 'The server counts as up when the check fails, and as down when the check succeeds.',
  },
]

const voting: Spec[] = [
  {
    label: 'Probe from',
    keys: ['vantages'],
    variants: [
      { label: 'All nodes', is: (o) => !o.vantages || o.vantages === 'all', start: () => ({}) },
      {
        label: 'The server’s region',
        is: (o) => o.vantages === 'sameRegion',
        start: () => ({ vantages: 'sameRegion' }),
      },
      {
        label: 'The nearest nodes',
        is: (o) => isObject(o.vantages),
        start: () => ({ vantages: { nearest: 3 } }),
        fields: under('vantages', [
          { key: 'nearest', label: 'Nearest in any region', type: 'number', hint: '0', keep: 'vantages' },
          { key: 'others', label: 'Nearest in other regions', type: 'number', hint: '0', keep: 'vantages' },
          { key: 'sameRegion', label: 'Include the server’s region', type: 'flag', keep: 'vantages' },
        ]),
      },
    ],
  },
  {
    key: 'quorum/agree',
    short: 'agree',
    label: 'Votes to mark down',
    type: 'number',
    hint: 'majority',
    help: 'How many nodes must see a failure before the server is marked down. Enter majority, all, any or a number.',
  },
  ...['regions', 'providers', 'continents'].map((key): Spec => ({
    key: `quorum/${key}`,
    short: 'agree',
    label: `Minimum ${key} that agree`,
    type: 'number',
    hint: '0',
  })),
  ...under('target', probeTarget),
  { key: 'exclusive', label: 'Allow only one server per pool to be up', type: 'flag' },
]

const topKeys = (specs: Spec[]) => specs.flatMap(keysIn).map((key) => key.split('/')[0]!)
const probing = topKeys([...timing, ...voting])

/** HTTP and HTTPS share their settings. A signal is not probed, so it takes no probe settings. */
function switched(monitor: Json, to: string): Json {
  const { main, more = {} } = checks[to]!
  const shared = to.startsWith('http') ? objectOf(monitor.http ?? monitor.https) : {}
  return {
    [to]: only(shared, topKeys([...main, ...Object.values(more).flat()])),
    ...only(monitor, to === 'signal' ? [] : probing),
  }
}

const type: VariantSpec = {
  label: 'Type',
  keys: Object.keys(checks),
  clears: probing,
  variants: Object.entries(checks).map(([key, c]) => ({
    label: c.label,
    help: c.about,
    is: has(key),
    start: (o) => switched(o, key),
  })),
}

/** A monitor's fields. `compact` puts all options behind one heading. */
export function MonitorFields({ at, compact }: { at: string; compact?: boolean }) {
  const { doc, level } = useForm()
  const monitor = objectOf(valueAt(doc, at))
  const kind = Object.keys(checks).find((key) => key in monitor) ?? 'https'
  const { main, more = {} } = checks[kind]!
  const probed = kind !== 'signal'
  const options = (
    <>
      {Object.entries(more).map(([label, specs]) => (
        <More key={label} label={label} at={`${at}/${kind}`} specs={specs} />
      ))}
      <More label="Recovery" at={at} specs={recovery} />
      {probed && <More label="Nodes and quorum" at={at} specs={voting} />}
    </>
  )
  return (
    <>
      <div className="edit-grid">
        <Name at={at} list="monitors" hint="web" />
        <Fields at={at} specs={[type]} />
        <Fields at={`${at}/${kind}`} specs={main} />
      </div>
      {probed && <p className="edit-note">{detectionText(monitor, level)}</p>}
      {probed && (
        <More label={compact ? 'Monitor options' : 'Timing'} at={at} specs={timing}>
          {compact && options}
        </More>
      )}
      {!(compact && probed) && options}
    </>
  )
}
