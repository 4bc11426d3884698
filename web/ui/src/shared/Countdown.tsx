import { serverTime } from '../api/clock'
import { type Control, useControls } from '../api/controls'
import { useOutOfDate } from '../api/guard'
import { useServers } from '../api/servers'
import { type Progress, progress } from './progress'
import { StateIcon, StatusBadge } from './Status'
import { useNow } from './Time'

const unknown: Progress = {
  state: 'unknown',
  text: 'Status unknown',
  detail: 'This page is out of date.',
}

/** A control's live status. For a drain: when it is safe to power off, or why it is not. Read the control with `useControls`. */
export function Countdown({ control, large }: { control: Control; large?: boolean }) {
  const now = serverTime(useNow())
  const servers = useServers()
  const outOfDate = useOutOfDate()
  const stale = useControls().isError
  const { state, text, detail, servers: trouble } = outOfDate || stale ? unknown : progress(control, now)
  return (
    <div className="countdown" data-large={large || undefined}>
      {trouble && <StatusBadge state={trouble.tone} word={trouble.text} size={large ? 'md' : 'sm'} />}
      <b className="num" role="timer">
        <StateIcon state={state} size={large ? 18 : 13} />
        {text}
      </b>
      {detail && <small>{servers.inText(detail, 'partName')}</small>}
    </div>
  )
}
