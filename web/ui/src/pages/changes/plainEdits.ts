import type { Edit } from './words'

// The fields of controls, drafts and runs that only the cluster needs, or that an audit entry shows by itself.
// `meridian audit` hides the same.
const bookkeeping = new Set([
  'id',
  'actor',
  'author',
  'at',
  'createdAt',
  'closedAt',
  'loweredAt',
  'moved',
  'why',
  'binding',
  'source',
  'base',
  'version',
  'body',
  'unpruned',
  'ttls',
])

/** The edits of an audit entry without bookkeeping, and with readable times. */
export function plainEdits(edits: readonly Edit[]): Edit[] {
  return edits.flatMap((edit) => {
    if (!/^(control|draft|drill)\//.test(edit.object)) return edit

    const path = edit.field?.split('.') ?? []
    if (path.some((name) => bookkeeping.has(name))) return []

    const field = path.at(-1) ?? ''
    return { ...edit, old: edit.old && plainJSON(field, edit.old), new: edit.new && plainJSON(field, edit.new) }
  })
}

function plainJSON(field: string, text: string): string {
  try {
    return JSON.stringify(JSON.parse(text), (name, value: unknown) => {
      if (bookkeeping.has(name)) return undefined

      const isTime = typeof value === 'number' && (name || field).endsWith('At')
      return isTime ? new Date(Math.round(value / 1e6)).toISOString().replace(/\.\d+/, '') : value
    })
  } catch {
    return text
  }
}
