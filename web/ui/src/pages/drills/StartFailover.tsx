import { Alert } from '@mantine/core'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'

import { write } from '../../api/client'
import { useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { flags } from '../../shared/controlPlan'
import { because, shell } from '../../shared/CopyAs'
import { Lasting } from '../../shared/Lasting'
import { OverrideRules } from '../../shared/OverrideRules'
import { FailoverOutlook } from './FailoverOutlook'

/** The button that runs a plan as a real failover, after showing what that would do. */
export function StartFailover({ plan }: { plan: string }) {
  return (
    <Lasting>
      <Failover plan={plan} />
    </Lasting>
  )
}

function Failover({ plan }: { plan: string }) {
  const navigate = useNavigate()
  const [override, setOverride] = useState<string[]>([])
  const [ready, setReady] = useState(false)
  const body = { plan, real: true }
  const start = useWrite((reason: string) => write('post', '/drills', { body }, { reason, override }))

  async function run(reason: string) {
    const made = await start.mutateAsync(reason)
    void navigate({ to: '/drills/$id', params: { id: (made.body as { id: string }).id } })
  }

  return (
    <ConfirmAction
      label="Fail over"
      title={`Fail over with plan ${plan}?`}
      needs="operator"
      button={{ color: 'red', variant: 'light' }}
      onOpen={() => setOverride([])}
      does={(why) => ({
        curl: override.length > 0 ? undefined : { method: 'POST', path: '/drills', body, reason: why },
        cli: `failover start ${shell(plan)}${flags('override', ...override)}${because(why)}`,
      })}
      incomplete={!ready}
      run={run}
    >
      <Alert color="red" variant="light" title="This is a real failover">
        Its drains stay until you undrain, even if you abort the run.
      </Alert>
      <FailoverOutlook plan={plan} setReady={setReady}>
        {(rules) => <OverrideRules error={start.error} foreseen={rules} chosen={override} set={setOverride} />}
      </FailoverOutlook>
    </ConfirmAction>
  )
}
