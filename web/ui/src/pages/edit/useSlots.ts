import { useCallback, useState } from 'react'

import type { FormState, Slot } from './fields/context'
import type { Issue } from './model/changes'
import { isWithin } from './model/json'

/** Assigns each issue to the closest input on the screen. Empty fields are not flagged until the user tries to save. */
export function useSlots(found: Issue[], submitted: boolean) {
  const [slots, setSlots] = useState<(Slot & { id: string })[]>([])
  const register = useCallback((id: string, slot: Slot) => {
    setSlots((list) => [...list, { ...slot, id }])
    return () => setSlots((list) => list.filter((s) => s.id !== id))
  }, [])
  const places = slots
    .flatMap((s) => s.pointers.filter(Boolean).map((pointer) => ({ ...s, pointer })))
    .sort((a, b) => b.pointer.length - a.pointer.length)
  const empty = slots.filter((s) => s.missing)
  const issues: FormState['issues'] = found
    .filter((issue) => !issue.pointer || !places.some((p) => p.missing && isWithin(p.pointer, issue.pointer)))
    .map((issue) => ({ ...issue, slot: places.find((p) => isWithin(issue.pointer, p.pointer))?.id }))
  if (submitted)
    issues.push(...empty.map((s) => ({ pointer: s.pointers[0]!, slot: s.id, message: `${s.missing} is required.` })))
  return { register, issues, missing: [...new Set(empty.map((s) => s.missing!))] }
}
