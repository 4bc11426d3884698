import { createContext, useContext, useId, useLayoutEffect } from 'react'

import type { Base, Issue, NewZone } from '../model/changes'
import type { Json } from '../model/json'

/** A place on the screen that shows the issues at and below its pointers. */
export interface Slot {
  pointers: string[]
  missing?: string
}

export interface FormState {
  doc: Json
  base?: Base
  config: Json // what the cluster has now
  zones: string[]
  zone?: NewZone
  chooseZone: (name: string) => void
  starter: Json // the settings of a new monitor
  level: number // the cluster's feature level
  edit: (change: (doc: Json) => Json, field?: string) => void // successive edits of one field are undone together
  issues: (Issue & { slot?: string })[]
  register: (id: string, slot: Slot) => () => void
}

export const FormContext = createContext<FormState | undefined>(undefined)

export const useForm = (): FormState => useContext(FormContext)!

/** Registers a slot and returns its error text. `missing` is the label of a required field that is empty. */
export function useError(pointers: string[], missing?: string): string | undefined {
  const { register, issues } = useForm()
  const id = useId()
  const key = pointers.join('\n')
  useLayoutEffect(() => register(id, { pointers: key.split('\n'), missing }), [register, id, key, missing])
  return [...new Set(issues.filter((i) => i.slot === id).map((i) => i.message))].join('\n') || undefined
}
