import { Alert, Button, Group, Stack, Text, TextInput } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { type FormEvent, useState } from 'react'

import { type Schemas, write } from '../../api/client'
import { useSession } from '../../api/guard'
import { ErrorBox } from '../../shared/ErrorBox'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { Time } from '../../shared/Time'

type Session = Schemas['Session']

/** Approves the code of `meridian login`. It reads nothing from the URL, so that no link can fill in a code. */
export default function CommandLine() {
  const session = useSession()
  return (
    <Page title="Log in the command line" lead="Lets the meridian command act as you.">
      <Panel maw={560}>
        <Loaded of={session}>
          {({ body }) => (/^(user|oidc)\//.test(body.actor) ? <Approval session={body} /> : <NotAPerson />)}
        </Loaded>
      </Panel>
    </Page>
  )
}

function NotAPerson() {
  return (
    <Stack gap="sm" align="flex-start">
      <Text size="sm">You are logged in with a token. To approve a code, use a password or single sign-on.</Text>
      <Button component="a" href="/login?next=/cli">
        Log in as yourself
      </Button>
    </Stack>
  )
}

function Approval({ session }: { session: Session }) {
  const [code, setCode] = useState('')
  const inspect = useMutation({
    mutationFn: (body: Schemas['CLICode']) => write('post', '/auth/cli/inspect', { body }),
  })
  const approve = useMutation({
    mutationFn: (body: Schemas['CLICode']) => write('post', '/auth/cli/approve', { body }),
  })

  const submit = (e: FormEvent) => {
    e.preventDefault()
    inspect.mutate({ code })
  }
  const cancel = () => {
    setCode('')
    inspect.reset()
    approve.reset()
  }

  if (approve.isSuccess) {
    return (
      <Text size="sm" component="output">
        The command line is logged in. Return to your terminal, and run <code>meridian logout</code> when you are done.
      </Text>
    )
  }

  return (
    <Stack gap="md">
      <Alert color="yellow" variant="light" title="Never enter a code from somebody else">
        Whoever asked for the code can then do all that you can. Go on only if you have just run{' '}
        <code>meridian login</code> yourself.
      </Alert>
      {inspect.isSuccess ? (
        <>
          <Request request={inspect.data.body} session={session} />
          <Group gap="xs">
            <Button loading={approve.isPending} onClick={() => approve.mutate(inspect.variables)}>
              Approve
            </Button>
            <Button variant="default" disabled={approve.isPending} onClick={cancel}>
              Cancel
            </Button>
          </Group>
        </>
      ) : (
        <form onSubmit={submit}>
          <Group gap="xs" align="flex-end">
            <TextInput
              label="Code"
              placeholder="XXXX-XXXX"
              classNames={{ input: 'mono' }}
              value={code}
              onChange={(e) => setCode(e.currentTarget.value)}
              required
              autoComplete="off"
              autoCapitalize="characters"
              spellCheck={false}
            />
            <Button type="submit" loading={inspect.isPending}>
              Continue
            </Button>
          </Group>
        </form>
      )}
      <ErrorBox error={approve.error ?? inspect.error} title="The code was not accepted" />
    </Stack>
  )
}

/** Shows who asked for a code, and what an approval gives them. */
function Request({ request, session }: { request: Schemas['CLIRequest']; session: Session }) {
  return (
    <Stack gap="xs">
      <Text>
        Requested from <b className="mono">{request.address || 'an unknown address'}</b>
      </Text>
      <Text size="sm">
        Node {request.node} saw the request <Time at={request.requestedAt} />. <Comparison request={request} />
      </Text>
      <Text size="sm">
        It will act as <span className="mono">{session.actor}</span>, with the role {session.role}.
      </Text>
    </Stack>
  )
}

/** Compares the address that asked for a code with the browser's. */
function Comparison({ request: { address, browserAddress } }: { request: Schemas['CLIRequest'] }) {
  if (!address) return <b>It came through a proxy, so it may be from anybody.</b>
  if (address === browserAddress) return 'Your browser has the same address, as does anybody behind the same proxy.'

  return (
    <>
      <b>Your browser’s address is {browserAddress || 'unknown'}.</b> Approve only if you ran the command at {address},
      such as over SSH.
    </>
  )
}
