import {
  Checkbox,
  Group,
  MultiSelect,
  NumberInput,
  PasswordInput,
  Select,
  Text,
  TextInput,
  Textarea,
} from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'

import { read, write } from '../../api/client'
import { useWhyNot } from '../../api/guard'
import { get, useWrite } from '../../api/queries'
import { ErrorBox } from '../../shared/ErrorBox'
import { OwnerNotice } from '../edit/OwnerNotice'
import { FormButton } from './Form'
import {
  blank,
  type Draft,
  fromDraft,
  isComplete,
  type Kind,
  kinds,
  type Receiver,
  type Secret,
  toDraft,
} from './receiver'
import { ReceiverPlan } from './ReceiverPlan'
import { testDelivery } from './testDelivery'

const kindOptions = Object.entries(kinds).map(([value, { label }]) => ({ value, label }))
const events = [
  { value: 'endpoint', label: 'server' },
  'pool',
  'region',
  'service',
  { value: 'control', label: 'drain' },
  'safety',
  'member',
  'leader',
  'config',
  'drill',
  'dnssec',
]
const tlsOptions = [
  { value: 'starttls', label: 'STARTTLS' },
  { value: 'implicit', label: 'Implicit TLS' },
  { value: 'none', label: 'None' },
]
const defaultPorts = { starttls: '587', implicit: '465', none: '25' }

const named = (name: string) => ({ params: { path: { name } } })

/** Stores the new secrets and then the receiver. If that fails, it deletes those secrets again. */
async function store(draft: Draft, etag: string | undefined, reason: string) {
  const taken = (await read('/secrets')).body.items.map((s) => s.name)
  const { receiver, secrets } = fromDraft(draft, taken)
  const created: string[] = []
  try {
    for (const [name, value] of secrets) {
      await write('put', '/secrets/{name}', { ...named(name), body: { value } }, { reason })
      created.push(name)
    }
    await write('put', '/notifications/{name}', { ...named(draft.name), body: receiver }, { etag, reason })
  } catch (error) {
    await Promise.allSettled(created.map((name) => write('delete', '/secrets/{name}', named(name), { reason })))
    throw error
  }
}

/** The button and form that edit the named receiver, or create one. */
export function ReceiverForm({ name }: { name?: string }) {
  const [draft, setDraft] = useState(blank('webhook'))
  const [was, setWas] = useState<{ body: Receiver; etag?: string }>()
  const [error, setError] = useState<unknown>()
  const [sendTest, setSendTest] = useState(!name)
  const queries = useQueryClient()
  const set = (part: Partial<Draft>) => setDraft({ ...draft, ...part })
  const save = useWrite(async (reason: string) => {
    await store(draft, name ? was?.etag : '"0"', reason)

    const test = testDelivery(draft.name)
    await queries.resetQueries({ queryKey: test.queryKey })
    if (sendTest) void queries.prefetchQuery(test)
  })

  const load = async () => {
    setError(undefined)
    setWas(undefined)
    setDraft(blank('webhook', name))
    if (!name) return

    const got = await read('/notifications/{name}', named(name))
    setWas(got)
    setDraft(toDraft(got.body))
  }

  const badName = !/^([a-z\d][\w.-]{0,62})?$/i.test(draft.name)
  const { needs, secret } = kinds[draft.kind]
  return (
    <FormButton
      label={name ? 'Edit' : 'New receiver'}
      title={name ? `Edit ${name}` : 'New receiver'}
      needs="editor"
      button={name ? { size: 'compact-xs' } : { variant: 'filled' }}
      missing={badName || !isComplete(draft) || (!!name && !was)}
      save={(reason) => save.mutateAsync(reason)}
      onOpen={() => void load().catch(setError)}
    >
      <ErrorBox error={error} />
      {was && <ReceiverPlan change={{ putObject: { notification: { ...was.body, route: draft.route } } }} />}
      <OwnerNotice of={was?.body} noun="receiver" />
      <Group grow align="flex-start">
        <TextInput
          label="Name"
          value={draft.name}
          disabled={!!name}
          data-autofocus={!name || undefined}
          error={badName && 'Use up to 63 letters, digits and dashes, such as on-call.'}
          onChange={(e) => set({ name: e.currentTarget.value.trim() })}
          required
          spellCheck={false}
        />
        <Select
          label="Kind"
          data={kindOptions}
          value={draft.kind}
          onChange={(kind) => set({ ...blank(kind as Kind, draft.name), ...(name && { route: draft.route }) })}
          allowDeselect={false}
        />
      </Group>
      {(needs === 'url' || draft.kind === 'pagerduty') && (
        <TextInput
          label="URL"
          placeholder={needs === 'url' ? 'https://alerts.example.com' : 'https://events.pagerduty.com/v2/enqueue'}
          value={draft.url}
          onChange={(e) => set({ url: e.currentTarget.value })}
          required={needs === 'url'}
          spellCheck={false}
        />
      )}
      {draft.kind === 'email' && <EmailFields email={draft.email} onChange={(email) => set({ email })} />}
      <SecretField
        label={secret}
        secret={draft.secret}
        onChange={(next) => set({ secret: next })}
        required={needs === 'secret'}
      />
      {draft.kind === 'email' && (
        <SecretField label="Private CA (PEM)" secret={draft.ca} onChange={(ca) => set({ ca })} multiline />
      )}
      <RouteFields route={draft.route} onChange={(route) => set({ route })} />
      <Checkbox
        label="Send a test after saving"
        checked={sendTest}
        onChange={(e) => setSendTest(e.currentTarget.checked)}
      />
    </FormButton>
  )
}

function EmailFields({ email, onChange }: { email: Draft['email']; onChange: (email: Draft['email']) => void }) {
  const set = (part: Partial<Draft['email']>) => onChange({ ...email, ...part })
  const tls = email.tls ?? (email.port === 465 ? 'implicit' : 'starttls')
  return (
    <>
      <Group align="flex-start">
        <TextInput
          label="Mail server"
          placeholder="smtp.example.com"
          value={email.host}
          onChange={(e) => set({ host: e.currentTarget.value.trim() })}
          required
          spellCheck={false}
          flex="1 1 200px"
        />
        <NumberInput
          label="Port"
          placeholder={defaultPorts[tls]}
          value={email.port ?? ''}
          onChange={(port) => set({ port: Number(port) || undefined })}
          allowDecimal={false}
          hideControls
          w={90}
        />
        <Select
          label="Encryption"
          data={tlsOptions}
          value={tls}
          onChange={(value) => set({ tls: value as typeof tls })}
          allowDeselect={false}
          w={150}
        />
      </Group>
      <TextInput
        label="To"
        placeholder="ops@example.com, anna@example.com"
        value={email.to}
        onChange={(e) => set({ to: e.currentTarget.value })}
        required
        spellCheck={false}
      />
      <Group grow align="flex-start">
        <TextInput
          label="From"
          placeholder="meridian@example.com"
          value={email.from}
          onChange={(e) => set({ from: e.currentTarget.value.trim() })}
          required
          spellCheck={false}
        />
        <TextInput
          label="Username"
          value={email.username ?? ''}
          onChange={(e) => set({ username: e.currentTarget.value.trim() || undefined })}
          autoComplete="off"
          spellCheck={false}
        />
      </Group>
    </>
  )
}

interface SecretProps {
  label: string
  secret: Secret
  onChange: (secret: Secret) => void
  required?: boolean
  multiline?: boolean
}

/** Takes a new value for a secret, or the name of a stored one. */
function SecretField({ label, secret, onChange, required, multiline }: SecretProps) {
  const stored = useQuery({ ...get('/secrets'), retry: false }).data?.body.items.map((s) => s.name) ?? []
  const whyNot = useWhyNot('admin')
  const input = {
    label,
    value: secret.value ?? '',
    placeholder: secret.stored ? 'Type to use a new value' : 'Will be stored encrypted',
    description: whyNot,
    disabled: !!whyNot,
    withAsterisk: required,
    onChange: (e: { currentTarget: { value: string } }) => onChange({ ...secret, value: e.currentTarget.value }),
  }

  return (
    <Group grow align="flex-end">
      {multiline ? (
        <Textarea {...input} rows={1} spellCheck={false} />
      ) : (
        <PasswordInput {...input} autoComplete="new-password" />
      )}
      {stored.length > 0 && (
        <Select
          label={multiline ? 'Or a stored CA' : 'Or a stored secret'}
          data={stored}
          value={secret.value ? null : (secret.stored ?? null)}
          onChange={(name) => onChange({ stored: name ?? undefined })}
          clearable
          clearButtonProps={{ 'aria-label': 'None' }}
        />
      )}
    </Group>
  )
}

function RouteFields({ route, onChange }: { route: Draft['route']; onChange: (route: Draft['route']) => void }) {
  const filter = (key: 'severities' | 'events') => ({
    value: (route[key] ?? []) as string[],
    placeholder: route[key]?.length ? '' : 'all',
    onChange: (list: string[]) => onChange({ ...route, [key]: list }),
  })

  return (
    <>
      <Group grow align="flex-start">
        <MultiSelect label="Severities" data={['info', 'warning', 'critical']} {...filter('severities')} />
        <MultiSelect label="Events" data={events} {...filter('events')} />
      </Group>
      {(route.regions || route.services) && (
        <Text size="sm">
          This receiver also filters by region or service. This form does not show those filters, but saving keeps them.
        </Text>
      )}
    </>
  )
}
