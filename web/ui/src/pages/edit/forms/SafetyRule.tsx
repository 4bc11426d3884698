import { useMemo } from 'react'

import { targetsOf } from '../../../shared/targets'
import { useForm } from '../fields/context'
import { Add, Errors, Grid, More, RemoveButton, Section } from '../fields/layout'
import { type FieldSpec, type Spec, has, lacks, under } from '../fields/spec'
import { listOf, valueAt, withItem } from '../model/json'
import { namesIn } from '../model/objects'

const at = '/safetyRules/0'

const minimum: Spec[] = under('atLeast', [
  { key: 'regions', label: 'Regions to keep', type: 'number', hint: 'No minimum' },
  { key: 'providers', label: 'Providers to keep', type: 'number', hint: 'No minimum' },
  {
    key: 'capacity',
    label: 'Capacity to keep',
    type: 'percent',
    hint: 'No minimum',
    help: 'A percentage of the total capacity',
  },
  { key: 'healthy', label: 'Count only servers that are up', type: 'flag' },
])

const period: Spec[] = [
  {
    key: 'from',
    label: 'From',
    required: true,
    hint: '22:00',
    help: 'A time of day in UTC, or a moment such as 2026-11-27T00:00:00Z',
  },
  { key: 'to', label: 'To', required: true, hint: '06:00', help: 'In the same form as From' },
  {
    key: 'days',
    label: 'Days',
    type: 'choices',
    hint: 'Every day',
    help: 'The days on which a daily freeze starts',
    options: {
      mon: 'Monday',
      tue: 'Tuesday',
      wed: 'Wednesday',
      thu: 'Thursday',
      fri: 'Friday',
      sat: 'Saturday',
      sun: 'Sunday',
    },
  },
]

function Freezes() {
  const { doc, edit } = useForm()
  const list = `${at}/freeze`
  return (
    <>
      {listOf(valueAt(doc, list)).map((_, i, all) => (
        <div key={i} className="edit-card" role="group" aria-label={`Freeze ${i + 1}`}>
          <div className="edit-row">
            <p className="edit-caption edit-grow">
              During this change freeze, nobody can start a manual traffic change, such as a drain. People can still end
              an existing one.
            </p>
            <div className="edit-tools">
              <RemoveButton name={`freeze ${i + 1}`} at={all.length > 1 ? `${list}/${i}` : list} />
            </div>
          </div>
          <Grid at={`${list}/${i}`} specs={period} />
          <Errors at={`${list}/${i}`} />
        </div>
      ))}
      <Add onClick={() => edit((d) => withItem(d, list, { from: '', to: '' }))}>Add a freeze</Add>
    </>
  )
}

export function SafetyRuleForm() {
  const { base, config } = useForm()
  const options = useMemo(() => targetsOf(config), [config])
  const targets = (key: string, label: string, hint: string, help: string): FieldSpec => ({
    key,
    label,
    hint,
    help,
    type: 'choices',
    options,
    wide: true,
  })
  const rule: Spec[] = [
    { key: 'name', label: 'Name', hint: 'keep-two', required: true, fixed: !!base },
    {
      key: 'service',
      label: 'Service to protect',
      hint: 'Every service',
      options: namesIn(config, 'services'),
      wide: true,
      when: lacks('overall'),
    },
  ]
  const scope: Spec[] = [
    {
      key: 'appliesTo',
      label: 'Applies to',
      type: 'choices',
      hint: 'Operators and drills',
      wide: true,
      options: { operator: 'Operators', drill: 'Drills', automation: 'Automation' },
      help: 'Choose whose actions the rule limits. “Automation” means the fallback answer that Meridian gives when all of a client’s servers are down. If that answer would break this rule, Meridian instead returns all undrained servers. The rule never delays an automatic failover.',
    },
    {
      key: 'overall',
      label: 'Apply these minimums to all services together, instead of to each service',
      type: 'flag',
      when: lacks('service'),
    },
  ]
  const maximum: Spec[] = [
    {
      key: 'atMost/drained',
      label: 'Most drained at once',
      type: 'number',
      hint: 'No limit',
      help: 'A number of regions, providers, availability zones or pools',
    },
    {
      key: 'atMost/of',
      label: 'Counted in',
      type: 'choice',
      hint: 'Regions',
      options: { provider: 'Providers', az: 'Availability zones', pool: 'Pools' },
      when: has('atMost'),
    },
    {
      key: 'maxLoad',
      label: 'Highest predicted load',
      type: 'percent',
      hint: 'No limit',
      help: 'A percentage of the capacity of each region and pool',
    },
    {
      key: 'maxRemoved',
      label: 'Most names removed at once',
      type: 'percent',
      hint: 'No limit',
      help: 'A percentage of each zone. It also stops deleting every service or replacing all nameservers.',
    },
    targets(
      'neverTogether',
      'Never drained together',
      'Choose two or more targets',
      'Only one of these targets can be drained at a time.',
    ),
  ]
  const timing: Spec[] = [
    { key: 'minBetween', label: 'Time between controls', type: 'duration', hint: 'No minimum', help: 'From 1s to 24h' },
    {
      key: 'gate',
      label: 'Switch that must be on',
      hint: 'None',
      help: 'A switch is a change window that you open and close by hand. This rule allows manual traffic changes, such as drains, only while the switch is on. Enter any name to create a switch. A new switch is off until an editor turns it on from the Safety rules page.',
      wide: true,
    },
    {
      key: 'twoPeople',
      label: 'Require two people: one turns the switch on, and another makes the traffic change',
      type: 'flag',
      when: has('gate'),
    },
    targets(
      'targets',
      'Only for controls on',
      'All targets',
      'The other settings in this section apply only to the targets that you choose here.',
    ),
  ]
  return (
    <>
      <Section
        title="Safety rule"
        about="Fill in at least one of the limits below. Meridian refuses a change that would break any of them."
        at={at}
      >
        <Grid at={at} specs={rule} />
        <More label="Rule options" at={at} specs={scope} />
      </Section>
      <Section title="What must stay in service">
        <Grid at={at} specs={minimum} />
      </Section>
      <Section title="How much may be drained">
        <Grid at={at} specs={maximum} />
      </Section>
      <Section
        title="When controls are allowed"
        about="A control is a manual override, such as a drain or a traffic limit."
      >
        <Grid at={at} specs={timing} />
        <Freezes />
      </Section>
    </>
  )
}
