import type { Schemas } from '../../api/client'
import { Go } from '../../shared/Go'
import type { Trouble } from './troubles'

/** Pools without a primary, with several, or whose switchover failed. */
export function primaryTroubles(list: readonly Schemas['Primary'][]): Trouble[] {
  return list.flatMap((p): Trouble[] => {
    const pool = <b className="mono">{p.pool}</b>
    const to = (
      <Go to="/health" search={{ q: p.pool }} size="sm">
        Health
      </Go>
    )
    const h = p.handover
    const out: Trouble[] = []
    if (p.lostAt && (p.endpoint || p.before) && h?.phase !== 'switching') {
      out.push({
        key: `lost/${p.pool}`,
        rank: 1,
        state: 'down',
        since: p.lostAt,
        to,
        what: <>Pool {pool} has no primary</>,
        why: p.endpoint
          ? `Writes still go to ${p.endpoint} until another server is promoted.`
          : 'The server that was last the primary is no longer in the pool.',
      })
    }
    if (p.rivals?.length) {
      const claims = [...(p.endpoint && !p.lostAt ? [p.endpoint] : []), ...p.rivals]
      const what =
        claims.length > 1 ? (
          <>
            Pool {pool} has {claims.length} primaries
          </>
        ) : (
          <>Pool {pool} has a disputed primary</>
        )
      const why = `${claims.join(' and ')} ${claims.length > 1 ? 'claim' : 'claims'} to be primary. Writes go to ${p.endpoint || 'one of them'}. ${p.advice ?? 'A promotion may be under way'}.`
      out.push({ key: `rivals/${p.pool}`, rank: 1, state: 'down', since: p.contestedAt, to, what, why })
    }
    if (h?.problem) {
      const what = (
        <>
          Writes to {pool} still go to its drained primary <b className="mono">{h.from}</b>
        </>
      )
      out.push({ key: `handover/${p.pool}`, rank: 2, state: 'degraded', since: h.at, to, what, why: h.problem })
    }
    return out
  })
}
