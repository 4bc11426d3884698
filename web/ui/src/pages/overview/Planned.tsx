import { Button } from '@mantine/core'
import { useState } from 'react'

import { type Control, controlName } from '../../api/controls'
import { Actor } from '../../shared/Actor'
import { Countdown } from '../../shared/Countdown'
import { Go } from '../../shared/Go'
import { targetText } from '../../shared/kinds'
import { Panel } from '../../shared/Panel'
import { Time } from '../../shared/Time'

const most = 12

function ControlLink({ control }: { control: Control }) {
  return (
    <Go to="/controls/$id" params={{ id: control.id }}>
      {controlName(control)}
    </Go>
  )
}

/** The controls that people and drills have set, newest first. Those set by automation are listed as problems. */
export function Planned({ controls }: { controls: readonly Control[] }) {
  const [all, setAll] = useState(false)
  const list = controls.filter((c) => c.source !== 'automation').reverse()
  if (list.length === 0) return null
  return (
    <Panel className="panel first" title="Planned work" note={list.length} aria-label="Planned work">
      <ul className="plainlist">
        {(all ? list : list.slice(0, most)).map((c) => (
          <li key={c.id} className="work">
            <div>
              <b className="mono">{targetText(c.target)}</b>
              <ControlLink control={c} />
            </div>
            <Countdown control={c} />
            <small>
              {c.reason} · <Actor id={c.actor} name={c.actorName} />
              {c.expiresAt && !c.problem && !c.drill && (
                <>
                  {' '}
                  · ends <Time at={c.expiresAt} />
                </>
              )}
              {c.drill && ' · ends with the drill'}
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
