import { Alert, Group } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import type { Schemas } from '../../../api/client'
import { useCluster } from '../../../api/guard'
import { get } from '../../../api/queries'
import { scheduleText } from '../../drills/words'
import { useForm } from '../fields/context'
import { Add, Errors, Grid, More, RemoveButton, Section } from '../fields/layout'
import { type Spec, type VariantSpec, has, lacks } from '../fields/spec'
import { type Json, listOf, objectOf, only, textOf, valueAt, withItem } from '../model/json'
import { Runbook } from './Runbook'
import { type Choices, conditions, node, ramp, returnOver, targets } from './steps'

const at = '/drillPlans/0'

function useChoices(): Choices {
  const config: Schemas['Config'] = useForm().config
  const nodes = useCluster().data?.body.members.map((m) => m.node) ?? []
  const signals = useQuery(get('/signals')).data?.body.items
  const names = useMemo(() => {
    const { regions = [], providers = [], pools = [] } = config
    const all = [
      ...new Set([
        ...regions.map((r) => `region/${r.name}`),
        ...[...providers.map((p) => p.name), ...regions.flatMap((r) => r.provider ?? [])].map(
          (name) => `provider/${name}`,
        ),
        ...regions.flatMap((r) => (r.azs ?? []).map((az) => `az/${r.name}/${az}`)),
        ...pools.map((p) => `pool/${p.name}`),
      ]),
    ]
    const signalled = (signals ?? []).map((s) => `signal:${s.name}`)
    return {
      targets: all,
      conditions: [...signalled, ...all.map((t) => `down:${t}`), ...regions.map((r) => `load:region/${r.name}>90`)],
      waits: [...all.map((t) => `up:${t}`), ...signalled],
    }
  }, [config, signals])
  return { ...names, nodes }
}

function scenario(c: Choices): VariantSpec {
  const chosen = (o: Json) => listOf(o.evacuate ?? valueAt(o, '/simulate/outage') ?? valueAt(o, '/simulate/down'))
  const simulate = (o: Json, what: Json) => ({ simulate: what, ...only(o, ['hold']) })
  return {
    label: 'Scenario',
    keys: ['evacuate', 'simulate'],
    clears: ['steps', 'hold', 'lowerTTL', 'ramp', 'returnOver'],
    variants: [
      {
        label: 'Evacuate',
        help: 'Takes the targets out of DNS answers, as you would for planned maintenance.',
        fields: [targets('evacuate', c)],
        is: has('evacuate'),
        start: (o) => ({ evacuate: chosen(o), ...only(o, ['hold']) }),
      },
      {
        label: 'Simulate an outage',
        help: 'The health checks of the targets count as timed out, so the recovery time includes detection.',
        fields: [targets('simulate/outage', c)],
        is: has('simulate/outage'),
        start: (o) => simulate(o, { outage: chosen(o) }),
      },
      {
        label: 'Simulated outage, noticed at once',
        help: 'Simulates an outage that is noticed at once, without waiting for health checks.',
        fields: [targets('simulate/down', c)],
        is: has('simulate/down'),
        start: (o) => simulate(o, { down: chosen(o) }),
      },
      {
        label: 'Lose a node’s probes',
        help: 'The drill ignores the health check results from one Meridian node, as if that node had failed.',
        fields: [node('simulate/vantage', c)],
        is: has('simulate/vantage'),
        start: (o) => simulate(o, { vantage: '' }),
      },
      {
        label: 'Lose a nameserver',
        help: 'One node stops answering DNS queries.',
        fields: [node('simulate/nameserver', c)],
        is: has('simulate/nameserver'),
        start: (o) => simulate(o, { nameserver: '' }),
      },
      {
        label: 'Your own steps',
        help: 'The drill runs a list of steps that you define below.',
        is: has('steps'),
        start: () => ({ steps: [] }),
      },
    ],
  }
}

const main: Spec[] = [
  { key: 'title', label: 'Title', hint: 'Evacuate Frankfurt', wide: true },
  {
    key: 'hold',
    label: 'Hold for',
    type: 'duration',
    hint: '15m',
    help: 'How long the drill continues after cached DNS answers have expired',
    when: lacks('steps'),
  },
  {
    key: 'rto',
    label: 'Recovery target',
    type: 'duration',
    hint: 'No target',
    help: 'Enter a time, such as 90s. The report shows whether new connections moved within that time.',
  },
  {
    key: 'approvals',
    label: 'Approvals',
    type: 'number',
    hint: '0',
    help: 'How many other people must approve each run',
  },
]

const timeWindow: Spec[] = [
  { key: 'from', label: 'From (UTC)', required: true, help: '22:00, or 2026-12-24T00:00:00Z' },
  { key: 'to', label: 'Until (UTC)', required: true },
  {
    key: 'days',
    label: 'Days',
    type: 'choices',
    hint: 'Every day',
    options: ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'],
  },
]

function Windows({ list, caption }: { list: string; caption: string }) {
  return listOf(valueAt(useForm().doc, `${at}/${list}`)).map((_, i) => (
    <div key={i} className="edit-card" role="group" aria-label={`${list} time ${i + 1}`}>
      <div className="edit-row">
        <p className="edit-grow edit-caption">{caption}</p>
        <RemoveButton name={`${list} time ${i + 1}`} at={`${at}/${list}/${i}`} />
      </div>
      <Grid at={`${at}/${list}/${i}`} specs={timeWindow} />
      <Errors at={`${at}/${list}/${i}`} />
    </div>
  ))
}

export function DrillForm() {
  const { doc, base, edit } = useForm()
  const choices = useChoices()
  const plan = objectOf(valueAt(doc, at))
  const cron = textOf(valueAt(plan, '/schedule/cron'))
  const unsafe =
    useQuery(get('/safety')).data?.body.targets?.filter(
      (t) => !t.allowed && !t.needsForce && listOf(plan.evacuate).includes(t.target),
    ) ?? []
  const pace: Spec[] = [
    ramp(choices),
    returnOver('returnOver'),
    {
      key: 'lowerTTL',
      label: 'Before the drill, lower each service’s TTL to its minimum TTL, if it has one',
      type: 'flag',
      on: true,
    },
  ]
  const safeguards: Spec[] = [
    conditions('abortWhen', 'Abort when', choices),
    {
      key: 'expires',
      label: 'Time limit',
      type: 'duration',
      hint: 'Automatic',
      help: 'After this time, Meridian ends the drill and restores traffic, even if the cluster has lost its leader',
    },
    { key: 'practice', label: 'Practice only: this plan never moves traffic', type: 'flag' },
  ]
  const schedule: Spec[] = [
    {
      key: 'schedule/cron',
      label: 'Cron schedule',
      hint: 'On demand',
      help: cron ? scheduleText(cron) : 'In UTC, such as 0 9 * * 2',
    },
    {
      key: 'schedule/jitter',
      label: 'Jitter',
      type: 'duration',
      hint: '0s',
      help: 'Delays each run by a random time, up to this long',
      when: has('schedule'),
    },
  ]
  return (
    <>
      <Section title="What to rehearse">
        <Grid at={at} specs={[scenario(choices)]} />
        {unsafe.length > 0 && (
          <Alert color="yellow" title="Safety rules would block this drill right now">
            {unsafe.map((t) => (
              <div key={t.target}>
                <b className="mono">{t.target}</b>: {t.problems.join('; ')}
              </div>
            ))}
          </Alert>
        )}
      </Section>
      {'steps' in plan && (
        <Section title="Steps" about="Steps run in order. Everything is restored when the drill ends.">
          <Runbook choices={choices} />
        </Section>
      )}
      <Section title="Plan" at={at}>
        <Grid
          at={at}
          specs={[{ key: 'name', label: 'Name', hint: 'evacuate-frankfurt', required: true, fixed: !!base }, ...main]}
        />
        {'evacuate' in plan && <More label="Pace" at={at} specs={pace} />}
        <More label="Safeguards" at={at} specs={safeguards} />
        <More label="Schedule" at={at} specs={schedule}>
          <Group gap="xs">
            {['allowed', 'blocked'].map((list) => (
              <Add key={list} onClick={() => edit((d) => withItem(d, `${at}/${list}`, {}))}>
                Add {list} time
              </Add>
            ))}
          </Group>
        </More>
        <Windows list="allowed" caption="Start only during" />
        <Windows list="blocked" caption="Never start during" />
      </Section>
    </>
  )
}
