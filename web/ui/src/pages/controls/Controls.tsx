import { Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'

import { type Control, useControls } from '../../api/controls'
import { get } from '../../api/queries'
import { useServers } from '../../api/servers'
import { Actor } from '../../shared/Actor'
import { CopyAs } from '../../shared/CopyAs'
import { Countdown } from '../../shared/Countdown'
import { type Column, DataTable } from '../../shared/DataTable'
import { ControlAction, LiftAction } from '../../shared/Drain'
import { EmptyState } from '../../shared/EmptyState'
import { Ends } from '../../shared/Ends'
import { Go } from '../../shared/Go'
import { TargetName } from '../../shared/Named'
import { Loaded, Page } from '../../shared/Page'
import { targetsOf } from '../../shared/targets'

const columns: Column<Control>[] = [
  {
    key: 'target',
    title: 'Target',
    width: 'minmax(150px, 1fr)',
    wrap: true,
    sort: (c) => c.target,
    cell: (c) => (
      <Go to="/controls/$id" params={{ id: c.id }} fw={600}>
        <TargetName target={c.target} />
      </Go>
    ),
  },
  { key: 'state', title: 'State', width: 'minmax(200px, 1.6fr)', wrap: true, cell: (c) => <Countdown control={c} /> },
  {
    key: 'reason',
    title: 'Reason',
    width: 'minmax(140px, 1.2fr)',
    wrap: true,
    cell: (c) => (
      <span>
        {c.reason} · <Actor id={c.actor} name={c.actorName} />
      </span>
    ),
  },
  {
    key: 'ends',
    title: 'Ends',
    width: '132px',
    cell: (c) => <Ends control={c} />,
  },
  {
    key: 'act',
    title: '',
    width: '92px',
    align: 'right',
    cell: (c) => !c.local && <LiftAction id={c.id} what={c.target} button={{ size: 'compact-xs' }} />,
  },
]

/** Every drain, share and forced state, and the way to set one on any target. */
export default function Controls() {
  const controls = useControls()
  return (
    <Page
      title="Drains"
      lead="A drain takes servers out of DNS answers until you undrain them."
      actions={
        <>
          <NewControl />
          <CopyAs curl={{ path: '/controls' }} cli="get controls" json={controls.data?.body} />
        </>
      }
    >
      <Loaded of={controls}>
        {({ body: { items } }) =>
          items.length > 0 ? (
            <DataTable label="Drains" rows={items} columns={columns} id={(c) => c.id} />
          ) : (
            <EmptyState title="Nothing is drained" command='meridian drain region/NAME --reason "maintenance"'>
              Choose Drain beside a region or a server.
            </EmptyState>
          )
        }
      </Loaded>
    </Page>
  )
}

function NewControl() {
  const config = useQuery(get('/config')).data?.body
  const servers = useServers()
  const [target, setTarget] = useState('')
  const targets = useMemo(
    () => [
      ...targetsOf(config ?? {}),
      ...servers.all.map((s) => ({ value: s.endpoints[0]!, label: `server ${s.name}` })),
    ],
    [config, servers],
  )
  return (
    <ControlAction label="New drain" target={target} button={{ variant: 'filled' }} onOpen={() => setTarget('')}>
      <Select
        label="Target"
        placeholder="Type the name of a region, provider, pool, service or server"
        nothingFoundMessage="No target has this name."
        data={targets}
        value={target || null}
        onChange={(chosen) => setTarget(chosen ?? '')}
        searchable
        selectFirstOptionOnChange
        selectFirstOptionOnDropdownOpen // otherwise opening the list undoes the selection of a pasted name
        openOnFocus={false}
        allowDeselect={false}
        limit={80}
        required
        data-autofocus
      />
    </ControlAction>
  )
}
