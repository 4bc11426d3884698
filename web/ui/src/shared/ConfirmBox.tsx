import { Button, Group, Modal, Stack, Text, TextInput } from '@mantine/core'
import { type ReactNode, useEffect, useState } from 'react'

import { type Copyable, CopyAs } from './CopyAs'
import { ErrorBox } from './ErrorBox'
import { ReasonInput } from './ReasonInput'
import { useRun } from './useRun'

export interface Confirmation {
  label: string // of the button that opens it
  title: string // a question that names the thing: "Drain region/us-east?"
  submit?: string // of the button that confirms it, if that is not `label`
  incomplete?: boolean // the box cannot be confirmed yet, and its children say why
  children?: ReactNode // what it moves: clients, services, shares
  reason?: 'required' | 'optional' | 'none'
  type?: string // a word to type, for what cannot be undone
  does?: (reason: string) => Copyable // the same as curl and as a command
  run: (reason: string) => Promise<unknown>
  danger?: boolean
}

interface Props extends Confirmation {
  opened: boolean
  close: () => void
  forbidden?: string
}

/** What a ConfirmAction asks. */
export default function ConfirmBox({ label, submit = label, incomplete, title, children, reason = 'required', type, does, run, danger = true, opened, close, forbidden }: Props) {
  const { why, setWhy, error, setError, busy, go } = useRun(run, close)
  const [typed, setTyped] = useState('')
  useEffect(() => { if (opened) { setTyped(''); setError(undefined) } }, [opened, setError])
  const missing = incomplete || (reason === 'required' && !why.trim()) || (type !== undefined && typed !== type)
  return (
    <Modal opened={opened} onClose={close} title={title} size="lg" yOffset={12} centered closeButtonProps={{ 'aria-label': 'Close' }}>
      <form onSubmit={(e) => { e.preventDefault(); if (!missing && !forbidden) void go() }}>
        <Stack gap="sm">
          {children}
          {reason !== 'none' && <ReasonInput value={why} onChange={setWhy} required={reason === 'required'} />}
          {type !== undefined && <TextInput label={<>Type <b>{type}</b> to confirm</>} value={typed} onChange={(e) => setTyped(e.currentTarget.value)} autoComplete="off" spellCheck={false} />}
          {forbidden && <Text size="sm" c="var(--m-down-text)" role="status">{forbidden}</Text>}
          <ErrorBox error={error} />
          <Group justify="space-between" className="boxactions">
            {does ? <CopyAs {...does(why)} /> : <span />}
            <Group>
              <Button variant="default" onClick={close}>Cancel</Button>
              <Button type="submit" color={danger ? 'red' : undefined} loading={busy} disabled={missing || !!forbidden}>{submit}</Button>
            </Group>
          </Group>
        </Stack>
      </form>
    </Modal>
  )
}
