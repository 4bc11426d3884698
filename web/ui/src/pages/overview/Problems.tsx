import { Button, Text } from '@mantine/core'
import { useState } from 'react'

import { Go } from '../../shared/Go'
import { count } from '../../shared/number'
import { Panel } from '../../shared/Panel'
import { StateIcon } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { Remedy } from './Remedy'
import type { Trouble } from './troubles'

const most = 6

interface Props {
  title: string
  label?: string
  list: Trouble[]
  unlisted?: number
  openFirst?: boolean
}

/** One line for each problem, worst first. A line opens to show the cause and the next step. */
export function Problems({ title, label = 'Problems', list, unlisted = 0, openFirst }: Props) {
  const [all, setAll] = useState(false)
  const shown = all ? list : list.slice(0, most)
  const keys = shown.map((t) => [t.kind, t.control ?? t.target ?? t.summary.replace(/\d+/g, '')].join(' ')) // figures change while a line is open
  return (
    <Panel title={title} note={count(list.length + unlisted)} aria-label={label}>
      {shown.map((t, i) => (
        <Line key={keys.indexOf(keys[i]!) === i ? keys[i] : i} trouble={t} opened={!!openFirst && i === 0} />
      ))}
      {shown.length < list.length && (
        <Button size="compact-sm" variant="default" mt="xs" onClick={() => setAll(true)}>
          Show all {list.length}
        </Button>
      )}
      {all && unlisted > 0 && (
        <Go to="/health" search={{ state: 'wrong' }}>
          {count(unlisted)} more are not listed. Health has all servers that are not up.
        </Go>
      )}
    </Panel>
  )
}

function Line({ trouble, opened }: { trouble: Trouble; opened: boolean }) {
  const [open, setOpen] = useState(opened)
  return (
    <details className="trouble" open={opened} onToggle={(e) => setOpen(e.currentTarget.open)}>
      <summary>
        <StateIcon state={trouble.tone} size={13} />
        <span>
          {trouble.summary}
          {!open && !trouble.advice && trouble.cause && (
            <Text span inherit c="dimmed">
              {' '}
              · {trouble.cause}
            </Text>
          )}
        </span>
        {!open && trouble.since && <Time at={trouble.since} />}
      </summary>
      {open && <Remedy trouble={trouble} />}
    </details>
  )
}
