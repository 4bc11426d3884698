import { useForm } from '../fields/context'
import { Grid, More } from '../fields/layout'
import { Name } from '../fields/Name'
import { type FieldSpec, type Spec, has, secret, under } from '../fields/spec'
import { EndpointList, monitor, monitorSet } from './Endpoint'
import { capacity } from './Region'

export const webhook: FieldSpec[] = under('webhook', [
  { key: 'url', label: 'URL', hint: 'https://ops.example.com/promote', required: true, wide: true },
  secret('secret', 'Secret'),
  { key: 'body', label: 'JSON body', type: 'verbatim', hint: 'A description of the event', wide: true },
])

const timeout: FieldSpec = { key: 'timeout', label: 'Switchover timeout', type: 'duration', hint: '60s' }

const main: Spec[] = [
  { key: 'region', label: 'Region', type: 'reference', list: 'regions', hint: 'Choose, or type a city' },
  { ...monitor, hint: 'None: no health checks' },
]

const options: Spec[] = [
  {
    key: 'minAvailable',
    label: 'Minimum available servers',
    type: 'number',
    hint: '1',
    help: 'Enter a number or a percentage. If the pool has fewer available servers than this, clients are sent to another pool.',
  },
  {
    key: 'panicThreshold',
    label: 'Panic threshold',
    type: 'percent',
    hint: 'Off',
    help: 'If the share of healthy servers falls below this percentage, Meridian puts the failed servers back into DNS answers. This keeps the few healthy servers from being overloaded with all the traffic.',
  },
  ...capacity,
  {
    key: 'unconfirmed',
    label: 'Unconfirmed database primary',
    type: 'choice',
    hint: 'Keep the last primary',
    options: { refuse: 'Refuse writers (SERVFAIL)' },
    help: 'Choose what a Meridian node answers when it cannot confirm which database server is the primary. A node normally gets this confirmation from Meridian’s leader, or from a database manager such as Patroni.',
  },
  {
    label: 'Draining a database primary',
    keys: ['onDrain', 'switchover'],
    variants: [
      { label: 'Wait for a promotion', is: (o) => (o.onDrain ?? 'wait') === 'wait', start: () => ({}) },
      { label: 'Reject the drain', is: (o) => o.onDrain === 'refuse', start: () => ({ onDrain: 'refuse' }) },
      {
        label: 'Switch over by webhook',
        is: has('switchover/webhook'),
        start: () => ({ onDrain: 'switchover', switchover: { webhook: { url: '' } } }),
        fields: under('switchover', [...webhook, timeout]),
      },
      {
        label: 'Switch over with Patroni',
        is: (o) => o.onDrain === 'switchover',
        start: () => ({ onDrain: 'switchover', switchover: { patroni: {} } }),
        fields: under('switchover', [
          {
            key: 'patroni/port',
            label: 'Patroni port',
            type: 'number',
            hint: 'The monitor’s port',
            keep: 'switchover/patroni',
          },
          { ...secret('patroni/authorization', 'Authorization header'), keep: 'switchover/patroni' },
          timeout,
        ]),
      },
    ],
  },
]

export function PoolFields({ at }: { at: string }) {
  const form = useForm()
  return (
    <>
      <Grid at={at} specs={main}>
        <Name at={at} list="pools" hint="web-eu" />
      </Grid>
      <EndpointList pool={at} />
      <More label="Pool options" at={at} specs={[monitorSet(form), ...options]} />
    </>
  )
}
