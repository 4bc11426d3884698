import { Text, UnstyledButton } from '@mantine/core'

import { Panel } from '../../shared/Panel'
import { percents } from '../../shared/shares'
import css from './Queries.module.css'
import type { tallies } from './tail'

/** What there is most of; a click filters the tail by it. */
export function Top({ title, list, pick, picked, text = (k) => k, mono }: { title: string; list: ReturnType<typeof tallies>; pick: (key: string) => void; picked?: string; text?: (key: string) => string; mono?: boolean }) {
  const rest = Math.round((1 - list.reduce((sum, t) => sum + t.share, 0)) * 1e9) / 1e9
  const shares = percents([...list.map((t) => t.share), Math.max(rest, 0)])
  return (
    <Panel title={title} note={list.length >= 20 ? 'top 20' : String(list.length || '')} className={`panel ${css.top}`}>
      {list.length === 0 && <Text size="sm" c="dimmed">None yet.</Text>}
      <div className={css.list}>
        {list.map((t, i) => (
          <UnstyledButton key={t.key} className={css.line} onClick={() => pick(picked === t.key ? '' : t.key)} aria-pressed={picked === t.key} title={`${t.key}\n${t.count.toLocaleString('en')} sampled queries${t.over ? ` (overcounted by up to ${t.over.toLocaleString('en')})` : ''}`}>
            <i className={css.fill} style={{ width: `${t.share * 100}%` }} />
            <span className={mono ? `mono ${css.key}` : css.key}>{t.key ? text(t.key) : 'unknown'}</span>
            <span className="num">{t.over ? '≤ ' : ''}{t.count.toLocaleString('en')}</span>
            <span className={`num ${css.share}`}>{shares[i]}</span>
          </UnstyledButton>
        ))}
      </div>
      {list.length > 0 && rest > 0 && <Text size="xs" c="dimmed" mt={4} ta="right">Other or none: {shares.at(-1)}</Text>}
      {rest < 0 && <Text size="xs" c="dimmed" mt={4}>The same query can be counted in more than one row.</Text>}
    </Panel>
  )
}
