import { Button } from '@mantine/core'
import { useState } from 'react'

import { type Control, controlKind } from '../../api/controls'
import { Actor } from '../../shared/Actor'
import { Countdown } from '../../shared/Countdown'
import { LiftAction } from '../../shared/Drain'
import { EndsNote } from '../../shared/Ends'
import { Go } from '../../shared/Go'
import { TargetName } from '../../shared/Named'
import { Panel } from '../../shared/Panel'
import { RowName } from '../../shared/rowName'

const most = 12

/** The controls that people and drills have set, newest first. Those set by automation are listed as problems. */
export function Planned({ controls }: { controls: readonly Control[] }) {
  const list = controls.filter((c) => c.source !== 'automation').reverse()
  return (
    <>
      <ControlList title="Real failover" list={list.filter((c) => c.failover)} />
      <ControlList title="Planned work" list={list.filter((c) => !c.failover)} />
    </>
  )
}

function ControlList({ title, list }: { title: string; list: Control[] }) {
  const [all, setAll] = useState(false)
  if (list.length === 0) return null
  return (
    <Panel className="panel first" title={title} note={list.length} aria-label={title}>
      <ul className="plainlist">
        {(all ? list : list.slice(0, most)).map((c) => (
          <li key={c.id} className="work">
            <div>
              <Go to="/controls/$id" params={{ id: c.id }} fw={600}>
                <TargetName target={c.target} />
              </Go>
              {!c.local && !c.drill && (
                <RowName value={c.id}>
                  <LiftAction id={c.id} what={c.target} button={{ size: 'compact-xs' }} />
                </RowName>
              )}
            </div>
            <Countdown control={c} />
            <small>
              {!c.failover && `${controlKind(c)}: `}
              {c.reason} · <Actor id={c.actor} name={c.actorName} />
              <EndsNote control={c} />
            </small>
          </li>
        ))}
      </ul>
      {!all && list.length > most && (
        <Button size="compact-sm" variant="default" mt="xs" onClick={() => setAll(true)}>
          Show all {list.length}
        </Button>
      )}
    </Panel>
  )
}
