import { Alert, List, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'

import { write } from '../../api/client'
import { get, useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { flags } from '../../shared/controlPlan'
import { because, shell } from '../../shared/CopyAs'
import { Effects } from '../../shared/Effect'
import { OverrideRules } from '../../shared/OverrideRules'
import { Loaded } from '../../shared/Page'
import { Checks } from './Steps'
import { stepText } from './words'

/** The button that runs a plan as a real failover, after showing what that would do. */
export function StartFailover({ plan }: { plan: string }) {
  const navigate = useNavigate()
  const [override, setOverride] = useState<string[]>([])
  const body = { plan, real: true }
  const start = useWrite(
    (reason: string) => write('post', '/drills', { body }, { reason, override }),
    ['/drills', '/status'],
  )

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
      run={run}
    >
      <Alert color="red" variant="light" title="This is a real failover">
        Its drains stay until a person lifts them, even if you abort the run.
      </Alert>
      <Outlook plan={plan} />
      <OverrideRules error={start.error} chosen={override} set={setOverride} />
    </ConfirmAction>
  )
}

function Outlook({ plan }: { plan: string }) {
  const preview = useQuery({
    ...get('/drill-plans/{name}/failover', { params: { path: { name: plan } } }),
    retry: false,
    gcTime: 0,
  })

  return (
    <Loaded of={preview}>
      {({ body: { steps, checks, effects = [] } }) => (
        <>
          <List type="ordered" size="sm">
            {steps.map((step) => (
              <List.Item key={`${step.group} ${step.name}`}>
                <b>{step.name}</b>
                {step.text && ` (${stepText(step)})`} {step.effect}.
              </List.Item>
            ))}
          </List>
          {effects.length > 0 ? (
            <Effects of={{ effects }} edits={[]} />
          ) : (
            <Text size="sm">Its drains change no answer now, but keep clients from returning to their targets.</Text>
          )}
          <Checks checks={checks.filter((check) => check.result !== 'ok')} />
        </>
      )}
    </Loaded>
  )
}
