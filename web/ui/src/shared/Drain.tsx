import { type ButtonProps, Text } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { type ReactNode, useMemo, useState } from 'react'

import { type Got, read, write } from '../api/client'
import { serverTime } from '../api/clock'
import { type Control, drains } from '../api/controls'
import { get, useWrite } from '../api/queries'
import { writeAsSeen } from '../api/seen'
import { ConfirmAction } from './ConfirmAction'
import { canRamp, commandOf, durationOf, flags, plainDrain, question, requestOf, verbs } from './controlPlan'
import { controlPreview } from './controlPreview'
import { because, shell } from './CopyAs'
import { targetText } from './kinds'
import { later } from './later'
import type { LiftPlan } from './LiftOptions'

const Outlook = later(() => import('./DrainOutlook'))
const Shared = later(() => import('./DrainShared'))
const LiftOptions = later(() => import('./LiftOptions'))

const touches = ['/controls', '/health', '/pool-health', '/safety', '/windows', '/answers', '/explain'] as const

/** Takes a part of the world out of answers: shows whom it moves, and is disabled with the reason when a safety rule forbids it. */
export function DrainAction({ target, service, button }: { target: string; service?: string; button?: ButtonProps }) {
  const outlook = useQuery(get('/safety')).data?.body.targets.find((t) => t.target === target)
  const there = useQuery(get('/controls')).data?.body.items.find((c) => c.target === target && c.action === 'drain')
  const unsafe = outlook && !outlook.allowed ? outlook.problems.join('; ') + (outlook.rules.length > 0 ? '. An admin can override a rule on the Drains page.' : '') : undefined
  return <ControlAction label="Drain" target={target} service={service} button={button} refused={there ? `Control ${there.id} already drains this target.` : unsafe} />
}

/** The button of a list's row: Lift if the target has a control, or if one of `covering` drains it, and otherwise Drain. */
export function DrainOrLift({ target, covering, service, button = { size: 'compact-xs' } }: { target: string; covering?: string[]; service?: string; button?: ButtonProps }) {
  const controls = useQuery(get('/controls')).data?.body.items.filter((c) => !c.local)
  const control = controls?.find((c) => c.target === target) ?? controls?.find((c) => drains(c) && covering?.includes(c.id))
  return control ? <LiftAction id={control.id} what={control.target} button={button} /> : <DrainAction target={target} service={service} button={button} />
}

interface ControlProps {
  label: string
  target: string // empty until `children` have chosen one
  service?: string // the service whose clients are listed first
  button?: ButtonProps
  refused?: string
  onOpen?: () => void
  children?: ReactNode
}

/** Sets a control. The dialog starts as a plain drain, so a reason and Enter are all that it needs. */
export function ControlAction({ label, target, service, button, refused, onOpen, children }: ControlProps) {
  const [plan, setPlan] = useState(plainDrain)
  const [rejected, setRejected] = useState(false)
  const controls = useQuery(get('/controls')).data
  const [wider, setWider] = useState<{ of: string; targets?: string[] }>()
  const server = wider?.of === target ? wider.targets : undefined
  const targets = useMemo(() => server ?? [target], [server, target])
  const current = (on = targets[0]!) => requestOf(on, plan, serverTime(Date.now()))
  const callOf = (reason: string) => targets.length === 1
    ? { path: '/controls' as const, body: { ...current().request, reason } }
    : { path: '/changes' as const, body: { reason, changes: targets.map((t) => ({ putControl: current(t).request })) } }
  const cache = useQueryClient()
  const send = (reason: string, etag?: string) => write('post', callOf(reason).path, { body: callOf(reason).body } as never, { etag })
  const make = useWrite((reason: string) => writeAsSeen(controlPreview(cache, targets, controls?.etag), ({ etag }) => send(reason, etag)), touches)
  const { mistakes } = current()
  return (
    <ConfirmAction label={label} title={target ? question(plan.action, server?.length === 1 ? server[0]! : target) : label} submit={plan.start === 'now' ? verbs[plan.action] : 'Schedule'} needs="operator" button={button}
      refused={refused} incomplete={!target || rejected || Object.keys(mistakes).length > 0} run={(reason) => make.mutateAsync(reason)}
      does={(reason) => ({ curl: { method: 'POST', ...callOf(reason) }, cli: targets.length === 1 ? commandOf(current().request, reason) : undefined })}
      onOpen={() => { setPlan(plainDrain); setRejected(false); setWider(undefined); onOpen?.() }}>
      {children}
      {target.startsWith('endpoint/') && <Shared endpoint={target} widened={!!server} widen={(to) => setWider({ of: target, targets: to })} />}
      {target && <Outlook {...{ targets, service, plan, mistakes, setRejected }} change={(next) => setPlan((old) => ({ ...old, ...next }))} />}
    </ConfirmAction>
  )
}

/** Lifts a control, as it is on the screen: if it has changed since, nothing happens. */
export function LiftAction({ id, what, button }: { id: string; what: string; button?: ButtonProps }) {
  const [seen, setSeen] = useState<Got<Control>>()
  const [plan, setPlan] = useState<LiftPlan>({ override: [] })
  const over = durationOf(plan.over ?? '')
  const reread = async () => {
    const got = await read('/controls/{id}', { params: { path: { id } } })
    setSeen(got)
    return got
  }
  const shown = (c: Control) => [c.target, c.action, c.phase === 'returning']
  const send = (reason: string, etag?: string) => write('delete', '/controls/{id}', { params: { path: { id }, query: { over } } } as never, { etag, reason, override: plan.override })
  const lift = useWrite((reason: string) => (seen ? writeAsSeen({ seen, reread, shown }, ({ etag }) => send(reason, etag)) : send(reason)), touches)
  const open = () => {
    setPlan({ override: [] })
    lift.reset()
    reread().catch(() => undefined)
  }
  return (
    <ConfirmAction label="Lift" title={`Lift ${id}?`} needs="operator" reason="optional" danger={false} button={button} incomplete={plan.over !== undefined && !over}
      does={(why) => ({
        curl: plan.override.length > 0 ? undefined : { method: 'DELETE', path: `/controls/${id}${over ? `?over=${over}` : ''}`, reason: why },
        cli: `lift ${shell(id)}${flags('over', over)}${flags('override', ...plan.override)}${because(why)}`,
      })}
      onOpen={open} run={(reason) => lift.mutateAsync(reason)}>
      <Text size="sm">This ends the manual override on <b>{targetText(what)}</b> {plan.over === undefined ? 'immediately' : 'in ten even steps'}. Health checks and any remaining overrides then decide whether the target gets traffic.</Text>
      <LiftOptions plan={plan} set={setPlan} gradual={!!seen && canRamp(seen.body.action) && seen.body.kept !== undefined} error={lift.error} />
    </ConfirmAction>
  )
}
