import {
  Alert,
  Button,
  type ButtonProps,
  Checkbox,
  Code,
  CopyButton,
  Group,
  Modal,
  NativeSelect,
  SimpleGrid,
  Stack,
  Text,
  TextInput,
  Textarea,
} from '@mantine/core'
import { useState } from 'react'

import { type Schemas, write } from '../../api/client'
import { useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, shell } from '../../shared/CopyAs'
import { FormButton } from '../access/Form'
import { type KeySecret, keyFormats } from './keyFormats'

type Key = Schemas['TSIGKey']

const small = { size: 'compact-xs' } as const
const literal = { spellCheck: false, autoComplete: 'off', autoCapitalize: 'none' }
const algorithms = ['hmac-sha256', 'hmac-sha384', 'hmac-sha512', 'hmac-sha224', 'hmac-sha1', 'hmac-md5']
const pathOf = (key: Key) => ({ params: { path: { name: key.name } } })
const secretOf = ({ name, algorithm, secret }: Schemas['TSIGKeyMade']) =>
  secret ? { name, algorithm, secret } : undefined

/** Shows a generated secret, which the API returns only once. */
export function ShownOnce({ made, close }: { made?: KeySecret; close: () => void }) {
  const [format, setFormat] = useState(Object.keys(keyFormats)[0]!)
  const text = made ? keyFormats[format]!(made) : ''
  return (
    <Modal
      opened={!!made}
      onClose={close}
      title="Copy the new secret"
      size="lg"
      centered
      closeOnClickOutside={false}
      closeOnEscape={false}
      closeButtonProps={{ 'aria-label': 'Close' }}
    >
      <Stack gap="md">
        <Alert color="yellow" variant="light">
          You will not see this secret again. Copy it now to the nameserver or client that will use this key.
        </Alert>
        <NativeSelect
          label="Format"
          data={Object.keys(keyFormats)}
          value={format}
          onChange={(e) => setFormat(e.currentTarget.value)}
          data-autofocus
        />
        <Code block className="command">
          {text}
        </Code>
        <Group justify="flex-end">
          <CopyButton value={text}>
            {({ copied, copy }) => <Button onClick={copy}>{copied ? 'Copied' : 'Copy'}</Button>}
          </CopyButton>
          <Button variant="default" onClick={close}>
            Done
          </Button>
        </Group>
      </Stack>
    </Modal>
  )
}

function SecretInput({ value, set }: { value: string; set: (secret: string) => void }) {
  return (
    <TextInput
      {...literal}
      label="Existing secret"
      description="If the other nameserver or client already has a secret, paste it here in base64. Leave this empty to generate one."
      classNames={{ input: 'mono' }}
      value={value}
      onChange={(e) => set(e.currentTarget.value.trim())}
    />
  )
}

interface Updates {
  grants: string
  rate: string
  skipReview: boolean
}

const noUpdates: Updates = { grants: '', rate: '', skipReview: false }
const badRate = (u: Updates) => !/^\d*$/.test(u.rate)
const bodyOf = (u: Updates) => ({
  grants: u.grants
    .split('\n')
    .map((g) => g.trim())
    .filter(Boolean),
  updatesPerMinute: Number(u.rate),
  skipReview: u.skipReview,
})

/** What a key may change with dynamic updates. */
function UpdateFields({ value, set }: { value: Updates; set: (next: Updates) => void }) {
  return (
    <>
      <Textarea
        {...literal}
        label="Names it may update"
        placeholder={'*.dyn.example.com A,AAAA\nacme:example.com'}
        autosize
        minRows={2}
        maxRows={8}
        description="Enter one name per line, optionally followed by record types. Without types, a new line covers all but NS, SOA and DS. Leave this empty if the key is only for zone transfers."
        value={value.grants}
        onChange={(e) => set({ ...value, grants: e.currentTarget.value })}
      />
      {value.grants.trim() && (
        <>
          <TextInput
            {...literal}
            label="Updates per minute"
            placeholder="6000"
            inputMode="numeric"
            maw={220}
            error={badRate(value) && 'Enter a whole number.'}
            value={value.rate}
            onChange={(e) => set({ ...value, rate: e.currentTarget.value.trim() })}
          />
          <Checkbox
            label="Accept this key’s updates without review"
            description="If a review rule requires approval for zone changes, Meridian refuses this key’s dynamic updates. Select this option to accept the updates without approval."
            checked={value.skipReview}
            onChange={(e) => set({ ...value, skipReview: e.currentTarget.checked })}
          />
        </>
      )}
    </>
  )
}

/** Creates a key, or imports one whose secret the other side already has. */
export function NewKey({ button, done }: { button?: ButtonProps; done?: (name: string) => void }) {
  const blank = { name: '', algorithm: algorithms[0]!, secret: '' }
  const [key, setKey] = useState(blank)
  const [updates, setUpdates] = useState(noUpdates)
  const [made, setMade] = useState<KeySecret>()
  const create = useWrite(async (reason: string) => {
    const { body } = await write(
      'post',
      '/tsig-keys',
      { body: { ...key, secret: key.secret || undefined, ...bodyOf(updates) } },
      { reason },
    )
    setMade(secretOf(body))
    done?.(body.name)
  })
  return (
    <>
      <FormButton
        label="New TSIG key"
        title="New TSIG key"
        action={key.secret ? 'Import' : 'Create'}
        button={button}
        missing={!key.name || badRate(updates)}
        save={create.mutateAsync}
        onOpen={() => {
          setKey(blank)
          setUpdates(noUpdates)
        }}
      >
        <Text size="sm">
          The name, algorithm and secret must be the same in Meridian and on the server or client that uses the key.
        </Text>
        <SimpleGrid cols={2} spacing="xs">
          <TextInput
            {...literal}
            label="Key name"
            placeholder="transfer"
            required
            data-autofocus
            value={key.name}
            onChange={(e) => setKey({ ...key, name: e.currentTarget.value.trim() })}
          />
          <NativeSelect
            label="Algorithm"
            data={algorithms}
            value={key.algorithm}
            onChange={(e) => setKey({ ...key, algorithm: e.currentTarget.value })}
          />
        </SimpleGrid>
        <SecretInput value={key.secret} set={(secret) => setKey({ ...key, secret })} />
        <UpdateFields value={updates} set={setUpdates} />
      </FormButton>
      <ShownOnce made={made} close={() => setMade(undefined)} />
    </>
  )
}

export function EditKey({ of }: { of: Key }) {
  const [updates, setUpdates] = useState(noUpdates)
  const save = useWrite((reason: string) =>
    write('patch', '/tsig-keys/{name}', { ...pathOf(of), body: bodyOf(updates) }, { reason }),
  )
  return (
    <FormButton
      label="Edit"
      title={`Edit the key ${of.name}`}
      button={small}
      missing={badRate(updates)}
      save={save.mutateAsync}
      onOpen={() =>
        setUpdates({ grants: of.grants.join('\n'), rate: String(of.updatesPerMinute), skipReview: of.skipReview })
      }
    >
      <UpdateFields value={updates} set={setUpdates} />
    </FormButton>
  )
}

export function RollKey({ of, show }: { of: Key; show: (made?: KeySecret) => void }) {
  const [secret, setSecret] = useState('')
  const roll = useWrite(async (reason: string) => {
    show(
      secretOf(
        (
          await write(
            'post',
            '/tsig-keys/{name}/roll',
            { ...pathOf(of), body: { secret: secret || undefined } },
            { reason },
          )
        ).body,
      ),
    )
  })
  return (
    <ConfirmAction
      label="Roll"
      title={`Give the key ${of.name} a new secret?`}
      needs="admin"
      reason="optional"
      danger={false}
      button={small}
      onOpen={() => setSecret('')}
      run={roll.mutateAsync}
    >
      <Text size="sm">
        The old secret keeps working too. When every server and client has the new one, choose Retire to stop accepting
        the old one.
      </Text>
      <SecretInput value={secret} set={setSecret} />
    </ConfirmAction>
  )
}

export function RetireKey({ of }: { of: Key }) {
  const retire = useWrite((reason: string) => write('post', '/tsig-keys/{name}/retire', pathOf(of), { reason }))
  return (
    <ConfirmAction
      label="Retire"
      title={`Retire the old secret of ${of.name}?`}
      needs="admin"
      reason="optional"
      button={small}
      run={retire.mutateAsync}
      does={(reason) => ({
        curl: { method: 'POST', path: `/tsig-keys/${of.name}/retire`, reason },
        cli: `tsig retire ${shell(of.name)}${because(reason)}`,
      })}
    >
      <Text size="sm">
        From now on, only the new secret works. Transfers and updates fail for anyone who still uses the old one.
      </Text>
    </ConfirmAction>
  )
}

export function DeleteKey({ of }: { of: Key }) {
  const remove = useWrite((reason: string) => write('delete', '/tsig-keys/{name}', pathOf(of), { reason }))
  return (
    <ConfirmAction
      label="Delete"
      title={`Delete the key ${of.name}?`}
      needs="admin"
      reason="optional"
      type={of.name}
      button={small}
      run={remove.mutateAsync}
      refused={
        of.usedBy?.length
          ? `This key is still used by ${of.usedBy.join(', ')}. Choose another key there first.`
          : undefined
      }
      does={(reason) => ({
        curl: { method: 'DELETE', path: `/tsig-keys/${of.name}`, reason },
        cli: `tsig delete ${shell(of.name)}${because(reason)}`,
      })}
    >
      <Text size="sm">
        Once you delete this key, Meridian refuses every request signed with it. You cannot get its secret back.
      </Text>
    </ConfirmAction>
  )
}
