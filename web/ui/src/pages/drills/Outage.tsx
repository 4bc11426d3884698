import type { Schemas } from '../../api/client'
import { recoveryText } from './words'

/** The first facts of a failover report: how long clients were affected, and where the time went. */
export function Outage({ of }: { of: Schemas['ReportOutage'] }) {
  const timings = [
    {
      name: of.recovered ? 'First failure to recovery' : 'First failure to cache expiry',
      duration: of.total,
      prefix: of.atLeast && 'at least ',
    },
    { name: 'Detection', duration: of.detection },
    { name: 'Publication', duration: of.publication },
    { name: 'Caches', duration: of.caches },
  ]
  const missing = timings.filter((t) => !t.duration).map((t) => t.name.toLowerCase())

  return (
    <>
      {of.split && (
        <div>
          <dt>New connections moved</dt>
          <dd>{of.split.movedText}</dd>
        </div>
      )}
      {of.split && (
        <div>
          <dt>Old answers</dt>
          <dd>{of.split.lostText}</dd>
        </div>
      )}
      {timings.map(
        ({ name, duration, prefix }) =>
          duration && (
            <div key={name}>
              <dt>{name}</dt>
              <dd className="num">
                {prefix}
                {recoveryText(duration)}
              </dd>
            </div>
          ),
      )}
      {missing.length > 0 && (
        <div>
          <dt>Not measured</dt>
          <dd>{missing.join(', ')}</dd>
        </div>
      )}
    </>
  )
}
