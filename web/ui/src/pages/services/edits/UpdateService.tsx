import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'

import type { Schemas } from '../../../api/client'
import { useServiceDefaults } from '../../../api/defaults'
import { serviceName } from '../../../api/names'
import { get } from '../../../api/queries'
import { durationOf } from '../../../shared/controlPlan'
import { parseDuration } from '../../../shared/Time'
import { ttlText } from '../uses'
import { EditBox, Field } from './EditBox'
import { useEdit } from './useEdit'

/** What a monitor checks, as a URL, or else its name. */
function checkText({ name, http, https, tcp }: Schemas['Monitor'], service: string): string {
  const web = https ?? http
  if (!web) return tcp ? `tcp://:${tcp.port}` : `monitor ${name}`

  const host = web.host?.replace(/:\d+$/, '').replace('{service}', service) ?? ''
  const standard = https ? 443 : 80
  const number = web.port ?? standard
  const port = host && number === standard ? '' : `:${number}`
  return `${https ? 'https' : 'http'}://${host}${port}${web.path ?? '/'}`
}

function secondsOf(text: string): number {
  const duration = durationOf(text)
  return duration ? parseDuration(duration) / 1000 : Number(text)
}

interface Props {
  service: Schemas['Service']
  monitors: string[]
  close: () => void
}

/** Changes a service's health check and TTL. */
export default function UpdateService({ service, monitors, close }: Props) {
  const name = serviceName(service)
  const checks =
    useQuery(get('/monitors'))
      .data?.body.items.filter((m) => monitors.includes(m.name))
      .map((m) => checkText(m, name)) ?? []
  const [edited, setEdited] = useState<string>()
  const [status, setStatus] = useState('')
  const [typed, setTyped] = useState('')
  const defaults = useServiceDefaults()

  // A URL cannot say all that a monitor does, so it is sent only if the user changed it or the status.
  const current = checks.length === 1 && checks[0]?.includes('://') ? checks[0] : ''
  const url = edited ?? current
  const check = url.trim() === current && !status.trim() ? '' : url.trim()

  const ttl = typed.trim() ? secondsOf(typed) : undefined
  const mistake = ttl !== undefined && ttl !== ttl >>> 0 && 'Enter a whole number of seconds, such as 20.'
  const filled = !mistake && (check || status.trim() || ttl !== undefined)
  const outline = { action: 'updateService', services: [name], check, status: status.trim() || undefined, ttl }
  const edit = useEdit(filled ? outline : undefined, close)

  return (
    <EditBox
      edit={edit}
      title={`Health check and TTL of ${name}`}
      submit="Save changes"
      fields={['/check', '/status', '/ttl']}
      close={close}
    >
      <Field
        label="URL to check"
        data-autofocus
        placeholder="Unchanged"
        description={
          checks.length > 0 ? `Now: ${checks.slice(0, 5).join(', ')}` : 'Such as https://www.example.com/healthz'
        }
        value={url}
        set={setEdited}
        error={edit.errorAt('/check')}
      />
      <Field
        label="Expected status"
        placeholder="Unchanged"
        description="Such as 204, or 200-299"
        value={status}
        set={setStatus}
        error={edit.errorAt('/status')}
      />
      <Field
        label="TTL"
        placeholder="Unchanged"
        description={`For how many seconds resolvers may keep an answer. Now: ${ttlText(service.ttl, defaults.ttl)}`}
        value={typed}
        set={setTyped}
        error={mistake || edit.errorAt('/ttl')}
      />
    </EditBox>
  )
}
