import { count } from './number'

/** Shows separate statements as a bulleted list, or a single one as plain text. */
export function Points({ of, most = of.length }: { of: readonly string[]; most?: number }) {
  if (of.length <= 1) return of[0]
  return (
    <ul className="points">
      {of.slice(0, most).map((text) => (
        <li key={text}>{text}</li>
      ))}
      {of.length > most && <li>and {count(of.length - most)} more</li>}
    </ul>
  )
}
