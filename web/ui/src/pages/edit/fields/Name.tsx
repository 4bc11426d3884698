import { useRef } from 'react'

import { type Json, valueAt, withValue } from '../model/json'
import { type Related, nameOf, namesIn, references } from '../model/objects'
import { useForm } from './context'
import { Field } from './Fields'

/** The name of a pool, region or monitor. Renaming a new one updates the fields that refer to it. */
export function Name({ at, list, hint }: { at: string; list: Related; hint: string }) {
  const { doc, base, config } = useForm()
  const own = useRef<string[]>(undefined)
  const follow = (next: Json, value: unknown) => {
    const name = nameOf(valueAt(doc, at))
    // A half-typed name may equal that of another object, whose references must stay.
    const unique =
      name !== '' && [...namesIn(doc, list), ...namesIn(config, list)].filter((n) => n === name).length === 1
    own.current = references(doc, list, name).filter((pointer) => unique || (own.current?.includes(pointer) ?? true))
    return own.current.reduce((d, pointer) => withValue(d, pointer, value), next)
  }
  return (
    <Field
      at={at}
      spec={{ key: 'name', label: 'Name', hint, required: true, fixed: !!valueAt(base?.doc, at) }}
      after={follow}
    />
  )
}
