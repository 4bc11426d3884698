import { useMantineColorScheme } from '@mantine/core'
import IconHelp from '@tabler/icons-react/dist/esm/icons/IconKeyboard.mjs'
import IconLogOut from '@tabler/icons-react/dist/esm/icons/IconLogout.mjs'
import IconMenu from '@tabler/icons-react/dist/esm/icons/IconMenu2.mjs'
import IconMoon from '@tabler/icons-react/dist/esm/icons/IconMoon.mjs'
import IconSearch from '@tabler/icons-react/dist/esm/icons/IconSearch.mjs'
import IconSun from '@tabler/icons-react/dist/esm/icons/IconSun.mjs'
import IconAuto from '@tabler/icons-react/dist/esm/icons/IconSunMoon.mjs'
import IconUser from '@tabler/icons-react/dist/esm/icons/IconUserCircle.mjs'
import IconClose from '@tabler/icons-react/dist/esm/icons/IconX.mjs'
import { useQueryClient } from '@tanstack/react-query'
import { Link, useNavigate } from '@tanstack/react-router'

import { write } from '../api/client'
import { useFreshness } from '../api/freshness'
import { useCluster, useSession, useOutOfDate } from '../api/guard'
import { useAssessment } from '../pages/overview/useAssessment'
import { Actor } from '../shared/Actor'
import { MenuButton } from '../shared/MenuButton'
import type { Item } from '../shared/MenuOpened'
import { StateIcon } from '../shared/Status'
import { fullTime, parseDuration, span, useTick } from '../shared/Time'
import { useZone } from '../shared/prefs'
import { forgetUnsaved } from '../shared/unsaved'
import mark from './favicon.svg'
import { summarize } from './summary'

/** The line on top: where one is, how the cluster is, who one is. */
export function Header({ menu, toggle, help, goTo }: { menu: boolean; toggle: () => void; help: () => void; goTo: () => void }) {
  return (
    <>
      <button type="button" className="iconbutton burger" onClick={toggle} aria-label={menu ? 'Close the menu' : 'Open the menu'}>{menu ? <IconClose size={19} /> : <IconMenu size={19} />}</button>
      <Link to="/" className="brand" aria-label="Meridian"><img src={mark} width={22} height={22} alt="" /><b className="from-xs">Meridian</b></Link>
      <UsersState />
      <ClusterState />
      <span className="gap" />
      <button type="button" className="searchbox from-md" onClick={goTo}><IconSearch size={14} /><span>Search…</span><kbd>Ctrl K</kbd></button>
      <button type="button" className="iconbutton to-md" onClick={goTo} aria-label="Search"><IconSearch size={17} /></button>
      <Clock />
      <UserMenu help={help} />
    </>
  )
}

/** The overview's state. */
function UsersState() {
  const { status, stale } = useAssessment()
  const { state, text } = summarize(status, stale)
  return (
    <Link to="/" className="usersstate" data-state={state} title={stale ? undefined : status?.headline}>
      <StateIcon state={state} size={11} />
      <b>{text}</b>
    </Link>
  )
}

/** Leader, quorum, node and the age of what is shown. It has a mark only in trouble: green is for the users' state alone. */
function ClusterState() {
  const cluster = useCluster()
  const outOfDate = useOutOfDate()
  const { lastUpdate = cluster.dataUpdatedAt } = useFreshness()
  const c = cluster.data?.body
  const age = useTick((now) => (c ? span(parseDuration(c.stateAge) + now - lastUpdate) : ''))
  if (!c) return null
  const voters = c.members.filter((m) => m.voter)
  const there = voters.filter((m) => m.reachable).length
  const state = outOfDate ? 'unknown' : !c.leader ? 'down' : there < voters.length || parseDuration(c.stateAge) > 0 ? 'degraded' : 'up'
  const quorum = there * 2 > voters.length
  return (
    <Link to="/cluster" className="clusterstate" title={outOfDate ? undefined : `This is node ${c.node} (${c.role}). ${c.leader ? `The leader is ${c.leader}.` : 'There is no leader.'} ${there} of ${voters.length} voting nodes are reachable${quorum ? '' : ', which is not a majority'}. This node was last up to date ${age} ago.`}>
      {state !== 'up' && <StateIcon state={state} size={11} />}
      <b className="mono from-sm">{c.node}</b>
      {!outOfDate && <span className="from-md">{c.leader ? <>leader <span className="mono">{c.leader}</span></> : <b>no leader</b>}</span>}
      <span className="num">{outOfDate ? '?' : there}/{voters.length}<span className="unit"> {c.members.some((m) => m.edge) ? 'voters' : 'nodes'}</span></span>
      <span className="num from-lg">synced {age} ago</span>
    </Link>
  )
}

function Clock() {
  const [zone, setZone] = useZone()
  const text = useTick((now) => fullTime(new Date(now), zone).slice(11, 19))
  return (
    <button type="button" onClick={() => setZone(zone === 'utc' ? 'local' : 'utc')} className="clock from-xs" title={zone === 'utc' ? 'Times are in UTC. Click for local time.' : 'Times are local. Click for UTC.'}>
      <span className="num">{text}</span> <small>{zone === 'utc' ? 'UTC' : 'local'}</small><span className="visually-hidden">, switch to {zone === 'utc' ? 'local time' : 'UTC'}</span>
    </button>
  )
}

function UserMenu({ help }: { help: () => void }) {
  const { colorScheme, setColorScheme } = useMantineColorScheme()
  const [zone, setZone] = useZone()
  const session = useSession().data?.body
  const qc = useQueryClient()
  const navigate = useNavigate()
  const leave = async () => {
    await write('delete', '/session', undefined).catch(() => undefined) // the session may be over already
    qc.clear()
    await navigate({ to: '/login' })
    forgetUnsaved()
  }
  const schemes = [['light', 'Light', IconSun], ['dark', 'Dark', IconMoon], ['auto', 'System', IconAuto]] as const
  const items: Item[] = [
    { heading: <><div className="wholeword"><Actor id={session?.actor} name={session?.actorName} /></div><div>{session?.role}{session?.scopes?.length ? `, ${session.scopes.join(', ')}` : ''}</div></> }, 'line',
    { heading: 'Theme' }, ...schemes.map(([key, label, Icon]) => ({ label, left: <Icon size={15} />, do: () => setColorScheme(key), on: colorScheme === key, stay: true })), 'line',
    { heading: 'Time zone' }, ...(['utc', 'local'] as const).map((z) => ({ label: z === 'utc' ? 'UTC' : 'Local time', do: () => setZone(z), on: zone === z, stay: true })), 'line',
    { label: 'Keyboard shortcuts', left: <IconHelp size={15} />, do: help }, { label: 'API reference', href: '/api/v1/docs' }, { label: 'Log in the command line', href: '/cli' }, { label: 'Log out', left: <IconLogOut size={15} />, do: () => void leave() },
  ]
  return <MenuButton items={items} width={220}><button type="button" className="iconbutton" aria-label="Account and settings"><IconUser size={20} /></button></MenuButton>
}
