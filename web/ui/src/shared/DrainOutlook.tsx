import { Alert, Checkbox, Group, List, Select, Stack, Text } from '@mantine/core'
import { useMediaQuery } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'

import type { Schemas } from '../api/client'
import { get } from '../api/queries'
import { groupBy } from '../api/standing'
import { EffectOf } from './Effect'
import { ErrorBox } from './ErrorBox'
import { LoadBars } from './LoadBars'
import { count } from './number'

const times = [['1h', 'in 1 hour'], ['2h', 'in 2 hours'], ['8h', 'in 8 hours'], ['24h', 'in 24 hours'], ['', 'never']] as const

interface Props {
  target: string
  services: string[]
  warnings: string[]
  outages: string[]
  forecast?: Schemas['Forecast']
  giveWay: boolean
  setGiveWay: (to: boolean) => void
  error: unknown
  expires: string
  setExpires: (to: string) => void
}

/** Whom a drain would move, what is remarkable about it, and when it lifts itself. */
export default function DrainOutlook({ target, services, warnings, outages, forecast, error, expires, setExpires, giveWay, setGiveWay }: Props) {
  const narrow = useMediaQuery('(max-width: 48em)', false, { getInitialValueInEffect: false })
  const [unfolded, setUnfolded] = useState(false)
  const regions = groupBy(useQuery(get('/pool-health')).data?.body.items ?? [], (g) => g.region)
  const down = new Set([...regions].filter(([, s]) => s.count.down > 0 && s.count.up + s.count.degraded + s.count.unknown === 0).map(([name]) => name))
  const one = (s: string) => <EffectOf key={s} service={s} down={down} assume={[`drain:${target}`]} rows={services.length > 1 ? 2 : 6} />
  const first = narrow ? 1 : 3 // so that the reason and the button stay in sight
  const others = services.length > 3 && <Text size="sm" c="dimmed" style={{ overflowWrap: 'anywhere' }}>and {count(services.length - 3)} more services: {services.slice(3, 9).join(', ')}{services.length > 9 ? ' …' : ''}</Text>
  return (
    <>
      {outages.length > 0 && <Alert color="red" variant="light" title="Nothing else is available after this drain"><List size="sm">{outages.map((w) => <List.Item key={w}>{w}</List.Item>)}</List></Alert>}
      <Text size="sm">Meridian removes these endpoints from DNS answers now. Clients keep using cached answers until the TTL expires.{!narrow && ' The overview shows when it is safe to power off.'}</Text>
      {services.slice(0, first).map(one)}
      {narrow && services.length > 1 ? (
        <details className="reasons" onToggle={(e) => setUnfolded(e.currentTarget.open)}>
          <summary>{count(services.length - 1)} more service{services.length === 2 ? '' : 's'}</summary>
          {unfolded && <Stack gap="md" mt={6}>{services.slice(1, 3).map(one)}{others}</Stack>}
        </details>
      ) : others}
      {services.length === 0 && <Text size="sm" c="dimmed">No service uses these endpoints.</Text>}
      {forecast && <LoadBars forecast={forecast} onlyAffected />}
      {warnings.length > 0 && <Alert color="yellow" variant="light" title="Warnings"><List size="sm">{warnings.map((w) => <List.Item key={w}>{w}</List.Item>)}</List></Alert>}
      <ErrorBox error={error} />
      <Group><Select label="Lift automatically" size="sm" data={times.map(([value, label]) => ({ value, label }))} value={expires} onChange={(v) => setExpires(v ?? '')} allowDeselect={false} /></Group>
      <Checkbox label="Give way if nothing else works" checked={giveWay} onChange={(e) => setGiveWay(e.currentTarget.checked)} />
    </>
  )
}
