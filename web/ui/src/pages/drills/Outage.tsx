import type { Schemas } from '../../api/client'
import { recoveryText } from './words'

const measured = (duration?: string) => (duration ? recoveryText(duration) : 'not measured')

/** The first facts of a failover report: how long clients were affected, and where the time went. */
export function Outage({ of }: { of: Schemas['ReportOutage'] }) {
  return (
    <>
      {of.split && (
        <div>
          <dt>Clients moved</dt>
          <dd>{of.split.movedText}</dd>
        </div>
      )}
      {of.split && (
        <div>
          <dt>Old answers</dt>
          <dd>{of.split.lostText}</dd>
        </div>
      )}
      <div>
        <dt>{of.recovered ? 'First failure to recovery' : 'First failure to cache expiry'}</dt>
        <dd className="num">
          {of.total && of.atLeast && 'at least '}
          {measured(of.total)}
        </dd>
      </div>
      <div>
        <dt>Detection</dt>
        <dd className="num">{measured(of.detection)}</dd>
      </div>
      <div>
        <dt>Publication</dt>
        <dd className="num">{measured(of.publication)}</dd>
      </div>
      <div>
        <dt>Caches</dt>
        <dd className="num">{measured(of.caches)}</dd>
      </div>
    </>
  )
}
