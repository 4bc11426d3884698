import type { ButtonProps } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import { get } from '../../api/queries'
import { DrainOrLift } from '../../shared/Drain'
import { usePoolHealth } from '../services/uses'

/** The Drain button of a stored pool. It lifts instead if the pool lies in one region, and that is drained. */
export function DrainPool({ name, button }: { name: string; button?: ButtonProps }) {
  const [group, ...others] = usePoolHealth()?.filter((g) => g.pool === name) ?? []
  const controls = useQuery(get('/controls')).data?.body.items.filter((c) => c.phase === 'in-force') ?? []
  const ofRegion = others.length === 0 ? controls.filter((c) => c.target === `region/${group?.region}`) : []
  return <DrainOrLift target={`pool/${name}`} covering={ofRegion.map((c) => c.id)} button={button} />
}
