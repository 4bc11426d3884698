import { Skeleton, Text } from '@mantine/core'

import type { Schemas } from '../../api/client'
import { ErrorBox } from '../../shared/ErrorBox'
import { Go } from '../../shared/Go'
import { count } from '../../shared/number'
import { StateIcon } from '../../shared/Status'
import { Problems } from './Problems'
import { Remedy } from './Remedy'
import { useTroubles } from './troubles'

const serviceStates = [
  ['down', 'down'],
  ['degraded', 'with errors'],
  ['onFallback', 'served elsewhere'],
  ['unknown', 'of unknown health'],
  ['unmonitored', 'not monitored'],
  ['up', 'up'],
] as const

/** "1 down, 2 up", or nothing if all are up. */
function servicesText(services: Schemas['StatusServices']): string {
  if (services.up === services.all) return ''
  return serviceStates
    .flatMap(([key, words]) => (services[key] > 0 ? `${count(services[key])} ${words}` : []))
    .join(', ')
}

/** Advice about the set-up, which can wait. */
export function SetUpAdvice() {
  const list = useTroubles().troubles?.others.filter((p) => p.advice) ?? []
  return list.length > 0 && <Problems title="Set-up advice" label="Set-up advice" list={list} />
}

/** The answer to "are my users all right?", with the worst problem in full and one line for each of the others. */
export function Users() {
  const { status, troubles } = useTroubles()
  if (!troubles)
    return status.error ? (
      <ErrorBox error={status.error} retry={() => void status.refetch()} />
    ) : (
      <Skeleton height={74} />
    )
  const { report, tone, stale, lead } = troubles
  const others = troubles.others.filter((p) => !p.advice)
  const services = servicesText(report.services)
  return (
    <>
      <section className="users" data-state={tone} aria-label="Your users">
        <h2 aria-live="polite">
          <StateIcon state={tone} size={18} />
          {stale ? 'Health unknown' : report.headline}
        </h2>
        {stale && <Text size="sm">At the last update: {report.headline}</Text>}
        {lead && <Remedy trouble={lead} />}
        {services && (
          <Text size="sm">
            <Go to="/services" search={{}} className="underlined">
              Services
            </Go>
            : {services}.
          </Text>
        )}
      </section>
      {others.length > 0 && (
        <Problems
          title={lead ? 'Other problems' : 'Problems'}
          list={others}
          unlisted={report.moreProblems}
          openFirst={!lead && !stale}
        />
      )}
    </>
  )
}
