import { Alert, type ButtonProps, Group, Text, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'

import { write } from '../../api/client'
import { get, useWrite } from '../../api/queries'
import { costly } from '../../api/refresh'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, shell } from '../../shared/CopyAs'
import { ErrorBox } from '../../shared/ErrorBox'
import { Waiting } from '../../shared/Waiting'
import { Checks } from './Steps'
import { hasPassed } from './findings'

const preflightOf = (target: string, rto: string) => ({
  ...get('/outage-preflight', { params: { query: { outage: [target], rto: rto || undefined } } }),
  retry: false,
})

/** Starts an outage drill without a stored plan, after showing its preflight. */
export function SimulateOutage({ target, button }: { target: string; button?: ButtonProps }) {
  const navigate = useNavigate()
  const [rto, setRto] = useState('1m')
  const [hold, setHold] = useState('1m')
  const [checkedRto] = useDebouncedValue(rto, 400)

  // Only the open dialog fetches the preflight.
  const preflight = useQuery({ ...preflightOf(target, checkedRto), enabled: false })
  const body = { outage: [target], rto: rto || undefined, hold: hold || undefined }
  const start = useWrite((reason: string) => write('post', '/drills', { body }, { reason }))
  const flags = (rto && ` --rto ${shell(rto)}`) + (hold && ` --hold ${shell(hold)}`)

  return (
    <ConfirmAction
      label="Simulate outage"
      title={`Simulate an outage of ${target}?`}
      needs="editor"
      button={button}
      incomplete={preflight.isError || !preflight.data?.body.ok}
      does={(why) => ({
        curl: { method: 'POST', path: '/drills', body, reason: why },
        cli: `drill start --outage ${shell(target)}${flags}${because(why)}`,
      })}
      run={async (reason) => {
        const made = await start.mutateAsync(reason)
        void navigate({ to: '/drills/$id', params: { id: (made.body as { id: string }).id } })
      }}
    >
      <Alert color="yellow" variant="light" title="This moves real traffic">
        The health checks of {target} count as timed out, and its clients move as they would in a real outage. The
        servers keep running, nobody is paged, and you can abort at any time.
      </Alert>
      <Group grow>
        <TextInput
          label="Recovery target"
          description="Clients must have moved by then"
          value={rto}
          onChange={(e) => setRto(e.currentTarget.value.trim())}
        />
        <TextInput
          label="Hold for"
          description="How long they then stay away"
          value={hold}
          onChange={(e) => setHold(e.currentTarget.value.trim())}
        />
      </Group>
      <Preflight target={target} rto={checkedRto} />
    </ConfirmAction>
  )
}

/** Shows the checks that warn or fail, and the others on request. */
function Preflight({ target, rto }: { target: string; rto: string }) {
  const query = useQuery({
    ...preflightOf(target, rto),
    refetchOnMount: 'always',
    refetchInterval: 15_000,
    meta: costly(15_000),
  })
  if (query.error) return <ErrorBox error={query.error} retry={() => void query.refetch()} />
  if (!query.data) return <Waiting height={80} />

  const { ok, checks } = query.data.body
  const passed = checks.filter(hasPassed)
  return (
    <>
      <Text size="sm" fw={600} role="status">
        {ok ? 'Preflight passed' : 'Preflight failed, so the drill cannot start'}
      </Text>
      {passed.length < checks.length && <Checks checks={checks.filter((c) => !passed.includes(c))} />}
      <details>
        <Text component="summary" size="sm">
          {passed.length} checks found nothing wrong
        </Text>
        <Checks checks={passed} />
      </details>
    </>
  )
}
