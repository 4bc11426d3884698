import { percents } from './shares'

export { percent } from './shares'

/** Shares of a whole side by side, each in its colour; the words stand beside it. */
export function ShareBar({ parts, label }: { parts: readonly { name: string; share: number; color: string }[]; label: string }) {
  const texts = percents(parts.map((p) => p.share))
  return (
    <div className="bar-track" role="img" aria-label={`${label}: ${parts.map((p, i) => `${p.name} ${texts[i]}`).join(', ')}`}>
      {parts.map((p, i) => <i key={p.name} style={{ width: `${p.share * 100}%`, background: p.color }} title={`${p.name}: ${texts[i]}`} />)}
    </div>
  )
}
