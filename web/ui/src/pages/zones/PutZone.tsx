import { Button, FileButton, Group, Modal, Stack, Tabs, Text, TextInput, Textarea } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import { useState } from 'react'

import { useWhyNot } from '../../api/guard'
import { useWrite } from '../../api/queries'
import { Guarded } from '../../shared/Guarded'
import { because, CopyAs, shell } from '../../shared/CopyAs'
import { ErrorBox } from '../../shared/ErrorBox'
import { OverrideRules } from '../../shared/OverrideRules'
import { ReasonInput } from '../../shared/ReasonInput'
import { useSeen } from '../../shared/useSeen'
import type { Written } from './Warnings'
import { putZone, textOf } from './files'
import { createZone } from './creation'

const large = 200_000 // characters that a text box takes without pain

/** Creates a zone, from nothing or from a master file; or replaces one by a file. */
export function PutZone({ zone, etag, records, done }: { zone?: string; etag?: string; records?: number; done: (zone: string, result: Written) => void }) {
  const [opened, { open, close }] = useDisclosure(false)
  const whyNot = useWhyNot('editor')
  const [name, setName] = useState('')
  const [server, setServer] = useState('')
  const [mail, setMail] = useState('')
  const [how, setHow] = useState<string | null>(zone ? 'file' : 'new')
  const [text, setText] = useState('')
  const [file, setFile] = useState<{ name: string; text: string; unedited?: Blob }>()
  const [why, setWhy] = useState('')
  const [override, setOverride] = useState<string[]>([])
  const apex = (zone ?? name).trim().replace(/\.$/, '')
  const [seen, remember] = useSeen(etag)
  const put = useWrite((): Promise<{ body: Written }> => how === 'new'
    ? createZone(apex, server, mail, why, override)
    : putZone(apex, file?.unedited ?? file?.text ?? text, zone ? seen : '"0"', why, override))
  const missing = !apex || (how === 'file' && !(file?.text ?? text).trim())
  const label = zone ? 'Import' : 'New zone'
  const take = async (f: File | null) => { if (f) setFile({ name: f.name, text: await textOf(f), unedited: new Blob([await f.arrayBuffer()]) }) }
  return (
    <>
      <Guarded why={whyNot}><Button size="compact-sm" variant={zone ? 'default' : 'filled'} data-disabled={whyNot ? true : undefined} aria-disabled={!!whyNot} onClick={() => { if (!whyNot) { put.reset(); setOverride([]); setFile(undefined); remember(); open() } }}>{label}</Button></Guarded>
      <Modal opened={opened} onClose={close} title={zone ? `Replace all of ${zone}?` : 'New zone'} size="lg" centered closeButtonProps={{ 'aria-label': 'Close' }}>
        <form onSubmit={(e) => { e.preventDefault(); if (!missing && !whyNot) put.mutate(undefined, { onSuccess: ({ body }) => { close(); done(apex, body) } }) }}>
          <Stack gap="md">
            {zone
              ? <Text size="sm">The file replaces all {records?.toLocaleString('en')} records in <b className="mono">{zone}</b>. Records missing from the file are deleted. If the file has errors, nothing changes and each error is listed by line.</Text>
              : <TextInput label="Name" placeholder="example.com" value={name} onChange={(e) => setName(e.currentTarget.value)} required spellCheck={false} data-autofocus />}
            <Tabs value={how} onChange={setHow} keepMounted={false}>
              {!zone && <Tabs.List mb="sm"><Tabs.Tab value="new">Empty</Tabs.Tab><Tabs.Tab value="file">From a zone file</Tabs.Tab></Tabs.List>}
              <Tabs.Panel value="new">
                <Group grow align="flex-start">
                  <TextInput label="Nameservers" placeholder="One for each node" value={server} onChange={(e) => setServer(e.currentTarget.value)} spellCheck={false} />
                  <TextInput label="Contact e-mail" placeholder={`hostmaster@${apex || 'example.com'}`} value={mail} onChange={(e) => setMail(e.currentTarget.value)} spellCheck={false} />
                </Group>
                <Text size="xs" c="dimmed" mt="xs">The zone starts with an SOA record, and an NS record and an address for each node. To use other nameservers, list them like this: ns1=192.0.2.53, ns.example.net</Text>
              </Tabs.Panel>
              <Tabs.Panel value="file">
                <Stack gap="xs">
                  <Group gap="sm">
                    <FileButton onChange={(f) => void take(f)} accept=".zone,.txt,.db,.dns,text/dns,text/plain">{(props) => <Button {...props} size="compact-sm" variant="default">Choose a file</Button>}</FileButton>
                    {file && <Text size="sm"><span className="mono">{file.name}</span>, {file.text.length.toLocaleString('en')} characters</Text>}
                    {file && <Button size="compact-xs" variant="subtle" onClick={() => setFile(undefined)}>Paste text instead</Button>}
                  </Group>
                  {(!file || file.text.length <= large) && (
                    <Textarea aria-label="Zone file" autosize minRows={8} maxRows={18} spellCheck={false} classNames={{ input: 'mono' }} value={file?.text ?? text}
                      onChange={(e) => { if (file) setFile({ name: file.name, text: e.currentTarget.value }); else setText(e.currentTarget.value) }} placeholder={'$ORIGIN example.com.\n$TTL 300\n@ IN SOA …'} />
                  )}
                </Stack>
              </Tabs.Panel>
            </Tabs>
            <ReasonInput value={why} onChange={setWhy} />
            <ErrorBox error={put.error} />
            <OverrideRules error={put.error} chosen={override} set={setOverride} />
            <Group justify="flex-end">
              {how === 'file' && file && apex && <CopyAs cli={`zone import ${shell(file.name)}${zone ? '' : ` --name ${shell(apex)}`}${because(why)}`} />}
              <Button variant="default" onClick={close}>Cancel</Button>
              <Button type="submit" color={zone ? 'red' : undefined} loading={put.isPending} disabled={missing}>{zone ? 'Replace' : 'Create'}</Button>
            </Group>
          </Stack>
        </form>
      </Modal>
    </>
  )
}
