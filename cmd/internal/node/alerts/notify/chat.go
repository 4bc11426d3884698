package notify

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

const linkText = "Open in Meridian"

// oldDiscordAPI matches the paths of the versions of Discord's API that give Retry-After in milliseconds. The URL in a
// channel's settings has no version, and so gets version 6.
var oldDiscordAPI = regexp.MustCompile(`^/api(/v[1-7])?/webhooks/`)

// chatMessages returns one message to a webhook whose URL is a secret.
func (n *Notifier) chatMessages(r *notification.Receiver, ref *secrets.Ref, body any) ([]message, error) {
	to, err := n.secret(ref)
	if err != nil {
		return nil, err
	}
	if err := notification.CheckReceiverURL(to); err != nil {
		return nil, fmt.Errorf("the secret %q is not a URL: %w", ref.Secret, err)
	}

	if u, err := url.Parse(to); err == nil && r.Discord != nil { // otherwise Discord does not report a lost message
		query := u.Query()
		query.Set("wait", "true")
		u.RawQuery = query.Encode()
		u.Path = oldDiscordAPI.ReplaceAllLiteralString(u.Path, "/api/v10/webhooks/")
		to = u.String()
	}

	return []message{newMessage(to, body)}, nil
}

// slackSigns holds the emoji for each label.
var slackSigns = map[string]string{
	resolved:              ":large_green_circle:",
	notification.Critical: ":red_circle:",
	notification.Warning:  ":large_orange_circle:",
	notification.Info:     ":information_source:",
}

// slackBody returns a Slack message.
func slackBody(list []notification.Notice, link string) any {
	const room = 3000 // characters of a section
	if link != "" {
		link = "\n<" + link + "|" + linkText + ">"
	}

	lines := listLines(list, maxChatLines, func(v notification.Notice) string { return slackSigns[label(v)] + " " + v.Text })
	lines = fit(lines, room-len(link), slackMarkup.Replace)
	preview := slackMarkup.Replace(shorten(sortedByUrgency(list)[0].Text, 300)) + countOthers(list)

	// Without verbatim, Slack turns a plain @channel or @name in a block into a mention.
	text := map[string]any{"type": "mrkdwn", "verbatim": true, "text": strings.Join(lines, "\n") + link}
	return map[string]any{"text": preview, "blocks": []any{map[string]any{"type": "section", "text": text}}}
}

// slackMarkup escapes the characters that Slack treats as markup.
var slackMarkup = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// teamsBody returns a message with an Adaptive Card. A TextRun, unlike a TextBlock, is not read as Markdown.
func teamsBody(list []notification.Notice, link string) any {
	const room = 4000 // a message may have 28 KB, and JSON takes up to six bytes for one

	var blocks []any
	for _, line := range fit(listLines(list, maxChatLines, plainLine), room, oneLine) {
		run := map[string]any{"type": "TextRun", "text": line}
		blocks = append(blocks, map[string]any{"type": "RichTextBlock", "inlines": []any{run}})
	}

	card := map[string]any{
		"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2", "body": blocks,
	}
	if link != "" {
		card["actions"] = []any{map[string]string{"type": "Action.OpenUrl", "title": linkText, "url": link}}
	}

	attachment := map[string]any{"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": nil, "content": card}
	return map[string]any{"type": "message", "attachments": []any{attachment}}
}

// discordBody returns a Discord message that mentions nobody. Its text is a code block, where Markdown has no effect.
func discordBody(list []notification.Notice, link string) any {
	const room = 1990 // of 2000 characters; the rest is for the fences

	lines := fit(listLines(list, maxChatLines, plainLine), room-len(link), strings.NewReplacer("`", "'").Replace)
	return map[string]any{
		"content":          "```\n" + strings.Join(lines, "\n") + "\n```" + link,
		"allowed_mentions": map[string]any{"parse": []string{}},
	}
}
