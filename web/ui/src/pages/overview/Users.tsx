import { Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../../api/client'
import { type Failing, failingState, statsQuery } from '../../api/failing'
import { useStale } from '../../api/guard'
import { Go } from '../../shared/Go'
import { count } from '../../shared/number'
import { StateIcon } from '../../shared/Status'
import { servesText, usersVerdict } from './verdict'

const most = 5

interface Props {
  services: ReadonlyMap<string, Schemas['Service']>
  unmeasured: number // the services that have no endpoint that is known to be up
}

/** The answer to "are my users all right?", with the services that are down or on their last resort. */
export function Users({ services, unmeasured }: Props) {
  const stats = useQuery(statsQuery)
  const stale = useStale() !== undefined || stats.isError
  const counts = stats.data?.body.services
  const { state, headline, detail } = usersVerdict(counts, unmeasured, stale)
  const shown = counts?.failing?.slice(0, most) ?? []
  const more = (counts?.down ?? 0) + (counts?.drained ?? 0) - shown.length
  return (
    <section className="users" data-state={state} aria-label="Your users">
      <h2 aria-live="polite">
        <StateIcon state={state} size={18} />
        {headline}
      </h2>
      {detail && <Text size="sm">{detail}</Text>}
      {shown.length > 0 && (
        <ul className="plainlist">
          {shown.map((f) => (
            <Service key={f.service} failing={f} spec={services.get(f.service)} />
          ))}
          {more > 0 && (
            <li>
              <Go to="/services" search={{ only: 'trouble' }}>
                Show the other {count(more)} on the Services page
              </Go>
            </li>
          )}
        </ul>
      )}
    </section>
  )
}

function Service({ failing, spec }: { failing: Failing; spec?: Schemas['Service'] }) {
  return (
    <li>
      <StateIcon state={failingState(failing)} size={13} />
      <Text size="sm">
        <Go to="/services/$name" params={{ name: failing.service }} fw={600} className="mono underlined">
          {failing.service}
        </Go>{' '}
        {servesText(failing, spec)}
      </Text>
    </li>
  )
}
