package change

import "github.com/meridian-gtm/meridian/policy"

// objectLevel returns the feature level that the objects in a change need, also within a batch or a draft. Admit checks
// only whole documents, and cannot be extended because its rejections are part of the state.
func objectLevel(s *policy.State, b Body) (level int) {
	var draft policy.Draft
	switch b := bodyValue(b).(type) {
	case PutConfig:
		return b.Config.Feature()
	case PutObject:
		return b.Config.Feature()
	case PutControl:
		return b.requiredLevel()
	case Batch:
		for _, part := range b.Parts {
			level = max(level, objectLevel(s, part.Body))
		}
		return level
	case PutDraft:
		draft.Body = b.Body
	case PublishDraft:
		draft, _ = s.Drafts.Get(b.ID)
	case StartCanary:
		draft, _ = s.Drafts.Get(b.ID)
	default:
		return 0
	}
	if body, err := decodeDraft(draft.Body); err == nil { // Apply reports the error
		return objectLevel(s, body)
	}
	return 0
}
