import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import { get } from '../api/queries'
import type { Column } from './DataTable'

/** The tool that manages an object or endpoint, such as Terraform or ExternalDNS. Empty if none does. */
export function ownerOf(object: unknown): string {
  const owner = (object as { owner?: unknown } | null | undefined)?.owner
  return typeof owner === 'string' ? owner : ''
}

/** "managed by OWNER", or nothing for an object without an owner. */
export function ManagedBy({ of }: { of: unknown }) {
  const owner = ownerOf(of)
  return (
    owner && (
      <span className="anywhere" style={{ color: 'var(--m-dim)', fontSize: 'var(--mantine-font-size-sm)' }}>
        managed by <b>{owner}</b>
      </span>
    )
  )
}

/** Adds a "Managed by" column before the last one, if any row has an owner. */
export function withOwners<T>(
  columns: readonly Column<T>[],
  rows: readonly T[] | undefined,
  object: (row: T) => unknown = (row) => row,
): readonly Column<T>[] {
  const owner = (row: T) => ownerOf(object(row))
  if (!rows?.some(owner)) return columns
  return columns.toSpliced(-1, 0, {
    key: 'owner',
    title: 'Managed by',
    sort: owner,
    text: owner,
    cell: (row) => owner(row) && <span title={owner(row)}>{owner(row)}</span>,
  })
}

/** The endpoints that another tool manages, by ID. An endpoint without an owner of its own has that of its pool. */
export function useOwnedEndpoints(): Map<string, { owner: string }> {
  const pools = useQuery(get('/pools')).data?.body.items
  return useMemo(
    () =>
      new Map(
        pools?.flatMap((p) =>
          p.endpoints.flatMap((e) => {
            const owner = ownerOf(e) || ownerOf(p)
            return owner ? [[`endpoint/${p.name}/${e.name}`, { owner }] as const] : []
          }),
        ),
      ),
    [pools],
  )
}
