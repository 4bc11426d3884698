import { Stack } from '@mantine/core'

import { type Json, objectOf, textOf } from '../model/json'
import { type Common, Typed } from './inputs'
import { Secret } from './Reference'
import { codecs } from './spec'

/** The names of some headers, and a picker for the secret of each. */
export function SecretHeaders({
  value,
  set,
  className,
  ...common
}: Common & { value: Json; set: (headers?: Json) => void }) {
  const names = Object.keys(value)
  const rename = (typed: unknown) => {
    const headers = (typed as string[]).map((name) => [name, objectOf(value[name])] as const)
    set(headers.length > 0 ? Object.fromEntries(headers) : undefined)
  }

  return (
    <Stack gap="xs" className={className}>
      <Typed {...common} placeholder="Their names, such as X-API-Key" codec={codecs.words} value={names} set={rename} />
      {names.map((name) => (
        <Secret
          key={name}
          label={`Secret for ${name}`}
          required
          value={textOf(objectOf(value[name]).secret)}
          set={(secret) => set({ ...value, [name]: { secret } })}
        />
      ))}
    </Stack>
  )
}
