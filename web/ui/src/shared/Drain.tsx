import { type ButtonProps } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { type ComponentProps, type ReactNode, useMemo, useState } from 'react'

import { type Got, read, write } from '../api/client'
import { serverTime } from '../api/clock'
import { type Control, drains, ending, setTogether } from '../api/controls'
import { useHostnameDrains } from '../api/guard'
import { get, useWrite } from '../api/queries'
import { writeAsSeen } from '../api/seen'
import { noServers, useServers } from '../api/servers'
import { ConfirmAction } from './ConfirmAction'
import { canRamp, commandOf, durationOf, flags, plainDrain, question, requestOf, verbs } from './controlPlan'
import { controlPreview } from './controlPreview'
import { because, shell } from './CopyAs'
import { targetText } from './kinds'
import { Lasting } from './Lasting'
import { later } from './later'
import type { LiftPlan } from './LiftOptions'
import { machineTargets } from './targets'

const Outlook = later(() => import('./DrainOutlook'))
const Scope = later(() => import('./DrainScope'))
const LiftFacts = later(() => import('./LiftFacts'))
const LiftOptions = later(() => import('./LiftOptions'))

/** Takes a part of the world out of answers: shows whom it moves, and is disabled with the reason when a safety rule forbids it. */
export const DrainAction = (props: ComponentProps<typeof Drain>) => <Lasting><Drain {...props} /></Lasting>

function Drain({ target, narrow, service, button }: { target: string; narrow?: boolean; service?: string; button?: ButtonProps }) {
  const outlook = useQuery(get('/safety')).data?.body.targets.find((t) => t.target === target)
  const controls = useQuery(get('/controls')).data?.body.items
  const servers = useServers()
  const there = machineTargets(target, servers, useHostnameDrains()).every((t) => controls?.some((c) => c.target === t && c.action === 'drain'))
  const unsafe = outlook && !outlook.allowed && !outlook.needsForce ? servers.inText(outlook.problems.join('; '), 'partName') + (outlook.rules.length > 0 ? '. An admin can override a rule on the Drains page.' : '') : undefined
  return <ControlAction label="Drain" target={target} narrow={narrow} service={service} button={button} refused={there ? 'This is already drained.' : unsafe} />
}

/** The button of a list's row: Undrain or Lift if the target has a control, or if one of `covering` drains it, and otherwise Drain. */
export function DrainOrLift({ target, narrow, covering, service, button = { size: 'compact-xs' } }: { target: string; narrow?: boolean; covering?: string[]; service?: string; button?: ButtonProps }) {
  const controls = useQuery(get('/controls')).data?.body.items.filter((c) => !c.local)
  const addresses = useServers().of(target)?.addresses.map((a) => `address/${a}`)
  const control = controls?.find((c) => c.target === target || addresses?.includes(c.target)) ?? controls?.find((c) => drains(c) && covering?.includes(c.id))
  return control ? <LiftAction id={control.id} what={control.target} button={button} /> : <DrainAction target={target} narrow={narrow} service={service} button={button} />
}

interface ControlProps {
  label: string
  target: string // empty until `children` have chosen one
  narrow?: boolean // start with only this endpoint, and not its whole server
  service?: string // the service whose clients are listed first
  button?: ButtonProps
  refused?: string
  onOpen?: () => void
  children?: ReactNode
}

/** Sets a control. The dialog starts as a plain drain, so a reason and Enter are all that it needs. */
export function ControlAction({ label, target, narrow, service, button, refused, onOpen, children }: ControlProps) {
  const [plan, setPlan] = useState(plainDrain)
  const [rejected, setRejected] = useState(false)
  const controls = useQuery(get('/controls')).data
  const servers = useServers()
  const [narrowed, setNarrowed] = useState<{ of: string; to?: string }>()
  const only = narrowed?.of === target ? narrowed.to : undefined
  const hostnames = useHostnameDrains()
  const targets = useMemo(() => (only ? [only] : machineTargets(target, servers, hostnames)), [only, target, servers, hostnames])
  const name = servers.of(target) && !only ? `server ${servers.name(target)}` : targetText(only ?? target, servers)
  const loading = servers === noServers && target.startsWith('endpoint/')
  const current = (on = targets[0]!) => requestOf(on, plan, serverTime(Date.now()))
  const callOf = (reason: string) => targets.length === 1
    ? { path: '/controls' as const, body: { ...current().request, reason } }
    : { path: '/changes' as const, body: { reason, changes: targets.map((t) => ({ putControl: current(t).request })) } }
  const cache = useQueryClient()
  const send = (reason: string, etag?: string) => write('post', callOf(reason).path, { body: callOf(reason).body } as never, { etag })
  const make = useWrite((reason: string) => writeAsSeen(controlPreview(cache, targets, controls?.etag), ({ etag }) => send(reason, etag)))
  const { mistakes } = current()
  return (
    <ConfirmAction label={label} title={target ? question(plan.action, name) : label} submit={plan.start === 'now' ? verbs[plan.action] : 'Schedule'} needs="operator" button={button}
      refused={refused} incomplete={!target || loading || rejected || Object.keys(mistakes).length > 0} run={(reason) => make.mutateAsync(reason)}
      does={(reason) => ({ curl: { method: 'POST', ...callOf(reason) }, cli: targets.length === 1 ? commandOf(current().request, reason) : undefined })}
      onOpen={() => { setPlan(plainDrain); setRejected(false); make.reset(); setNarrowed(narrow ? { of: target, to: target } : undefined); onOpen?.() }}>
      {children}
      {servers.of(target) && <Scope target={target} only={only} narrow={(to) => setNarrowed({ of: target, to })} />}
      {target && <Outlook {...{ targets, service, plan, mistakes, setRejected }} refusal={make.error} change={(next) => setPlan((old) => ({ ...old, ...next }))} />}
    </ConfirmAction>
  )
}

/** Lifts a control, as it is on the screen: if it has changed since, nothing happens. */
export const LiftAction = (props: ComponentProps<typeof Lift>) => <Lasting><Lift {...props} /></Lasting>

function Lift({ id: asked, what, button }: { id: string; what: string; button?: ButtonProps }) {
  const servers = useServers()
  const all = useQuery(get('/controls')).data?.body.items
  const [group] = useState(() => setTogether(asked, all ?? [], servers)) // when the dialog opened; a failed write may leave a part of it
  const id = [asked, ...group.map((c) => c.id)].find((each) => all?.some((c) => c.id === each)) ?? asked
  const controls = useMemo(() => setTogether(id, all ?? [], servers), [id, all, servers])
  const name = controls.length > 1 ? `server ${servers.name(what)}` : targetText(what, servers)
  const { verb, phrase } = ending(controls[0] ?? group[0], name)
  const [seen, setSeen] = useState<Got<Control>>()
  const [plan, setPlan] = useState<LiftPlan>({ override: [] })
  const over = durationOf(plan.over ?? '')
  const reread = async () => {
    const got = await read('/controls/{id}', { params: { path: { id } } })
    setSeen(got)
    return got
  }
  const shown = (c: Control) => [c.target, c.action, c.phase === 'returning']
  const send = (reason: string, etag?: string, which = id) => write('delete', '/controls/{id}', { params: { path: { id: which }, query: { over } } } as never, { etag, reason, override: plan.override })
  const lift = useWrite(async (reason: string) => {
    await (seen?.body.id === id ? writeAsSeen({ seen, reread, shown }, ({ etag }) => send(reason, etag)) : send(reason))
    for (const other of controls.slice(1)) await send(reason, undefined, other.id)
  })
  const open = () => {
    setPlan({ override: [] })
    lift.reset()
    reread().catch(() => undefined)
  }
  return (
    <ConfirmAction label={verb} title={`${phrase}?`} needs="operator" reason="optional" danger={false} button={button} incomplete={plan.over !== undefined && !over}
      does={controls.length > 1 ? undefined : (why) => ({
        curl: plan.override.length > 0 ? undefined : { method: 'DELETE', path: `/controls/${id}${over ? `?over=${over}` : ''}`, reason: why },
        cli: `${verb === 'Undrain' ? 'undrain' : 'lift'} ${shell(id)}${flags('over', over)}${flags('override', ...plan.override)}${because(why)}`,
      })}
      refused={group.length > 0 && controls.length === 0 && !lift.isPending ? 'This has already ended.' : undefined} onOpen={open} run={(reason) => lift.mutateAsync(reason)}>
      <LiftFacts controls={controls} />
      <LiftOptions plan={plan} set={setPlan} gradual={!!seen && canRamp(seen.body.action) && seen.body.kept !== undefined} error={lift.error} />
    </ConfirmAction>
  )
}
