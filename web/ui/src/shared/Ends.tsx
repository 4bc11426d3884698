import { type Control, endOf } from '../api/controls'
import { Time } from './Time'

/** When a control ends, such as "in 5 min" or "with the drill". */
export function Ends({ control }: { control: Control }) {
  const { at, words } = endOf(control)
  return at ? <Time at={at} /> : words
}

/** The same as the last part of a line, if the control will end by itself. */
export function EndsNote({ control }: { control: Control }) {
  if (!control.drill && (!control.expiresAt || control.problem)) return null

  return (
    <>
      {' · ends '}
      <Ends control={control} />
    </>
  )
}
