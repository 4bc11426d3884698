import { Button, Group, Modal, NumberInput, Select, Stack, Text, TextInput, Textarea } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'

import { write } from '../../api/client'
import { useWhyNot } from '../../api/guard'
import { get, useWrite } from '../../api/queries'
import { because, CopyAs, shell } from '../../shared/CopyAs'
import { ErrorBox } from '../../shared/ErrorBox'
import { OverrideRules } from '../../shared/OverrideRules'
import { ReasonInput } from '../../shared/ReasonInput'
import type { Written } from './Warnings'
import { addition, singleTypes } from './addition'
import { type RRset, absolute, example, readLines, relative, types } from './records'

/** Adds records or changes an RRset. What is plainly wrong is told as one writes; the node checks the rest. */
export function EditRRset({ zone, of, etag, close, saved }: { zone: string; of?: RRset; etag?: string; close: () => void; saved: (result: Written) => void }) {
  const whyNot = useWhyNot('editor')
  const [name, setName] = useState(of ? relative(of.name, zone) : '')
  const [type, setType] = useState(of?.type ?? 'A')
  const [typedTtl, setTtl] = useState<number | string | undefined>(of?.ttl)
  const [override, setOverride] = useState<string[]>([])
  const [text, setText] = useState(of?.records.join('\n') ?? '')
  const [why, setWhy] = useState('')
  const owner = absolute(name, zone)
  const [asked] = useDebouncedValue(owner, 200)
  const found = useQuery({ ...get('/zones/{zone}/rrsets', { params: { path: { zone }, query: { name: asked } } }), enabled: !of, retry: false })
  const existing = of || asked !== owner ? undefined : found.data?.body.items.find((set) => set.type === type)
  const ttl = typedTtl ?? existing?.ttl ?? 300
  const { records, wrong } = readLines(type, text)
  const ttlWrong = !/^\d+$/.test(String(ttl)) || Number(ttl) > 2147483647
  const body = { ttl: Number(ttl), records }
  const path = { zone, name: owner, type }
  const added = addition(zone, { name: owner, type, ...body })
  const save = useWrite(async (): Promise<Written> => of
    ? (await write('put', '/zones/{zone}/rrsets/{name}/{type}', { params: { path }, body } as never, { etag, reason: why, override })).body
    : (await write('post', '/changes', { body: added }, { reason: why })).body)
  const bad = text.trim() !== '' && wrong.length > 0
  return (
    <Modal opened onClose={close} title={of ? <>Edit <span className="mono">{of.name} {of.type}</span></> : 'New records'} size="lg" centered closeButtonProps={{ 'aria-label': 'Close' }}>
      <form onSubmit={(e) => { e.preventDefault(); if (wrong.length === 0 && !ttlWrong && !whyNot) save.mutate(undefined, { onSuccess: (result) => { saved(result); close() } }) }}>
        <Stack gap="md">
          {!of && (
            <Group align="flex-start" gap="sm">
              <TextInput label="Name" value={name} onChange={(e) => setName(e.currentTarget.value)} placeholder="www, or @ for the apex" description={<span className="mono">{owner}</span>} style={{ flex: 1 }} inputWrapperOrder={['label', 'input', 'description']} spellCheck={false} data-autofocus />
              <Select label="Type" data={types} value={type} onChange={(v) => setType(v ?? 'A')} searchable autoSelectOnBlur selectFirstOptionOnChange onFocus={(e) => e.currentTarget.select()} onClick={(e) => e.currentTarget.select()} allowDeselect={false} w={120} />
            </Group>
          )}
          <NumberInput label="TTL" suffix=" s" value={ttl} onChange={(v) => { if (v !== ttl) setTtl(v) }} min={0} max={2147483647} w={160} error={ttlWrong ? 'Enter 0 to 2147483647 seconds' : undefined} />
          <Textarea label="Records" description={`One per line${/\.( |$)/.test(example[type] ?? '.') ? '. Names end with a dot' : ''}${example[type] ? `. Example: ${example[type]}` : ''}`} value={text} onChange={(e) => setText(e.currentTarget.value)} autosize minRows={3} maxRows={16} spellCheck={false}
            classNames={{ input: 'mono' }} error={bad ? wrong.slice(0, 5).join('; ') : undefined} required />
          {existing && (
            <Text size="sm" role="status" style={{ overflowWrap: 'anywhere' }}>
              This name already has {type} <span className="mono">{existing.records.slice(0, 5).join(', ')}</span>{existing.records.length > 5 && ` and ${existing.records.length - 5} more`}.{' '}
              {singleTypes.includes(type) ? 'It can have only one, so edit that record instead.' : 'Yours are added beside them, and all share the TTL.'}
            </Text>
          )}
          <ReasonInput value={why} onChange={setWhy} />
          {whyNot && <Text size="sm" c="var(--m-down-text)" role="status">{whyNot}</Text>}
          <ErrorBox error={save.error} />
          <OverrideRules error={save.error} chosen={override} set={setOverride} />
          <Group justify="space-between">
            <CopyAs curl={!of ? { method: 'POST', path: '/changes', body: added, reason: why } : { method: 'PUT', path: `/zones/${zone}/rrsets/${encodeURIComponent(owner)}/${type}`, body, reason: why }} cli={!of ? records.map((r) => `zone add ${shell(zone)} ${shell(owner)} ${ttl} ${type} ${shell(r)}${because(why)}`).join(' && meridian ') : `zone set ${shell(zone)} ${shell(owner)} ${ttl} ${type} ${records.map(shell).join(' ')}${because(why)}`} json={{ name: owner, type, ...body }} />
            <Group><Button variant="default" onClick={close}>Cancel</Button><Button type="submit" loading={save.isPending} disabled={wrong.length > 0 || ttlWrong || !!whyNot}>Save</Button></Group>
          </Group>
        </Stack>
      </form>
    </Modal>
  )
}
