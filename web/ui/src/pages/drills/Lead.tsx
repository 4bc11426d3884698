import { type ReactNode, useEffect, useRef } from 'react'

import { manualOn } from '../../shared/manual'
import { ManualLink } from '../../shared/ManualLink'
import { Panel } from '../../shared/Panel'
import { StateIcon, StatusBadge } from '../../shared/Status'
import { ClientsNow, FailoverPhase } from './ClientsNow'
import css from './Lead.module.css'
import { Result } from './Result'
import { hadOutage, stagesOf } from './stages'
import { type Report, recoveryText, resultOf } from './words'

/** The node's conclusion of a report. Lists of reports have none. */
const conclude = (report: Report): NonNullable<Report['conclusion']> =>
  report.conclusion ?? { result: { tone: 'unknown', text: `Result: ${resultOf(report.result, report.met).word}.` } }

/** The badge beside the title of a report, in the colour of its result. */
export function LeadBadge({ report }: { report: Report }) {
  if (report.real) return <FailoverPhase id={report.id} phase={report.result} size="md" />
  if (report.practice) return <Result phase={report.result} practice size="md" />

  const word = hadOutage(report) ? 'outage' : resultOf(report.result, report.met).word
  return <StatusBadge state={conclude(report).result.tone} word={word} size="md" />
}

/** What a report leads with: its result, what that leaves out, and a picture of the recovery. */
export function Lead({ report, title, actions }: { report: Report; title?: string; actions?: ReactNode }) {
  const { result, warnings = [], traffic, unchecked = [] } = conclude(report)
  const split = report.outage?.split
  const rows = [
    ['New connections moved', split?.movedText],
    ['Old answers', split?.lostText],
    ['Without a primary', report.withoutPrimary && recoveryText(report.withoutPrimary)],
    ['Not checked', unchecked.join('; ')],
  ].filter(([, text]) => text)

  return (
    <Panel className={`panel ${css.lead}`} data-state={result.tone} title={title} actions={actions}>
      <p className={css.result}>{result.text}</p>
      {report.real && <ClientsNow />}
      {warnings.map((text) => (
        <p key={text} className={css.finding}>
          <StateIcon state="degraded" />
          <span>{text}</span>
        </p>
      ))}
      {traffic && (
        <p className={css.finding}>
          <StateIcon state={traffic.tone} />
          <span>
            {traffic.text}{' '}
            {traffic.tone !== 'up' && <ManualLink href={manualOn('connections')}>Open connections</ManualLink>}
          </span>
        </p>
      )}
      <Course report={report} />
      {rows.length > 0 && (
        <dl className={css.rows}>
          {rows.map(([name, text]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{text}</dd>
            </div>
          ))}
        </dl>
      )}
    </Panel>
  )
}

/** One bar for each stage of the recovery, on a common scale, and a line at the recovery target. */
function Course({ report }: { report: Report }) {
  const { stages, target } = stagesOf(report)
  if (stages.length === 0) return null

  return (
    <ol className={css.course} aria-label="The recovery over time">
      {stages.map(({ name, kind, time, bar }) => (
        <li key={name} data-kind={kind}>
          <span>{name}</span>
          <span className="num">{time}</span>
          <span className={css.lane} aria-hidden="true">
            {bar && <i data-cut={bar.cut || undefined} style={{ left: `${bar.left}%`, width: `${bar.width}%` }} />}
            {target !== undefined && <u style={{ left: `${target}%` }} />}
          </span>
        </li>
      ))}
    </ol>
  )
}

/** Folds what a result rests on. It opens for printing. */
export function Evidence({ report, children }: { report: Report; children: ReactNode }) {
  const details = useRef<HTMLDetailsElement>(null)
  const warned = report.checks?.filter((c) => c.result === 'warn').length ?? 0

  useEffect(() => {
    const open = () => {
      const all = [details.current, ...(details.current?.querySelectorAll('details') ?? [])]
      for (const one of all) one?.setAttribute('open', '')
    }
    window.addEventListener('beforeprint', open)
    return () => window.removeEventListener('beforeprint', open)
  }, [])

  return (
    <details ref={details} className={css.evidence}>
      <summary>Evidence{warned > 0 && `, with ${warned} ${warned === 1 ? 'warning' : 'warnings'}`}</summary>
      <div>{children}</div>
    </details>
  )
}
