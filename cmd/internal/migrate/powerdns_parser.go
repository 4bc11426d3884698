package migrate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// luaExpr is an expression in the subset of Lua that most LUA records use. kind is 's' (string), 'n' (number), 'b'
// (boolean), '{' (table) or 'c' (call).
type luaExpr struct {
	kind  byte
	text  string    // a literal's text, or the name of the called function
	items []luaExpr // a table's elements, or a call's arguments
	keys  map[string]luaExpr
}

// luaBranch is one branch of an if statement: its condition (nil for else) and its body.
type luaBranch struct {
	condition *luaExpr
	body      *luaProgram
}

// luaProgram is the code of a LUA record or branch: either an expression or the branches of an if statement.
type luaProgram struct {
	expr     *luaExpr
	branches []luaBranch
}

const maxLuaDepth = 32

// luaParser is a recursive descent parser over the remaining tokens.
type luaParser struct {
	tokens []luaToken
	depth  int
}

// luaToken is a string ('s'), number ('n'), name ('a') or punctuation character, which is its own kind.
type luaToken struct {
	kind byte
	text string
}

// parseLua parses the code of a LUA record. Code that starts with a semicolon is a statement; other code is an
// expression.
func parseLua(text string) (*luaProgram, error) {
	tokens, err := tokenizeLua(text)
	if err != nil {
		return nil, err
	}

	r := &luaParser{tokens: tokens}
	var p *luaProgram
	if r.accept(";") {
		p, err = r.parseStatement()
	} else {
		var e luaExpr
		e, err = r.parseExpr()
		p = &luaProgram{expr: &e}
	}

	if err == nil && len(r.tokens) > 0 {
		err = fmt.Errorf("unsupported Lua at %q", r.tokens[0].text)
	}
	return p, err
}

func tokenizeLua(text string) (list []luaToken, err error) {
	for i := 0; i < len(text); {
		c := text[i]
		rest := text[i:]
		switch {
		case strings.IndexByte(" \t\r\n", c) >= 0:
			i++
		case strings.HasPrefix(rest, "--"):
			n := strings.IndexByte(rest, '\n')
			if strings.HasPrefix(rest, "--[[") {
				if n = strings.Index(rest, "]]"); n >= 0 {
					n += 2
				}
			}

			if n < 0 {
				n = len(rest)
			}
			i += n
		case c == '\'' || c == '"':
			n := strings.IndexByte(rest[1:], c)
			if n < 0 || strings.ContainsAny(rest[1:n+1], "\\\n") {
				return nil, fmt.Errorf("the Lua string %.20s is not closed, or has backslash escapes, which are not supported", rest)
			}
			list = append(list, luaToken{'s', rest[1 : n+1]})
			i += n + 2
		case isLuaLetter(c) || (c >= '0' && c <= '9'):
			n := 1
			for n < len(rest) && (isLuaLetter(rest[n]) || (rest[n] >= '0' && rest[n] <= '9') || (rest[n] == '.' && c <= '9')) {
				n++
			}

			kind := byte('a')
			if c <= '9' {
				kind = 'n'
			}

			list = append(list, luaToken{kind, rest[:n]})
			i += n
		case strings.IndexByte("(){}[]=,;", c) >= 0:
			list = append(list, luaToken{c, rest[:1]})
			i++
		default:
			return nil, fmt.Errorf("unsupported Lua at %.1q", rest)
		}
	}

	return list, nil
}

func isLuaLetter(c byte) bool { return c == '_' || (c|0x20 >= 'a' && c|0x20 <= 'z') }

// accept consumes the next token if it is the given keyword or punctuation, and reports whether it did.
func (r *luaParser) accept(text string) bool {
	if len(r.tokens) > 0 && r.tokens[0].kind != 's' && r.tokens[0].text == text {
		r.tokens = r.tokens[1:]
		return true
	}
	return false
}

// expect is like accept, but returns an error if the token is missing.
func (r *luaParser) expect(text string) error {
	if r.accept(text) {
		return nil
	}
	return fmt.Errorf("%q is missing before %s", text, r.describeNext())
}

// describeNext returns the next token as it appears in error messages.
func (r *luaParser) describeNext() string {
	if len(r.tokens) == 0 {
		return "the end"
	}
	return strconv.Quote(r.tokens[0].text)
}

// parseStatement parses "return EXPR" or an if statement.
func (r *luaParser) parseStatement() (*luaProgram, error) {
	r.depth++
	if r.depth > maxLuaDepth {
		return nil, fmt.Errorf("the Lua code is nested more than %d deep", maxLuaDepth)
	}
	defer func() { r.depth-- }()

	if r.accept("return") {
		e, err := r.parseExpr()
		r.accept(";")
		return &luaProgram{expr: &e}, err
	}

	if !r.accept("if") {
		return nil, fmt.Errorf("only if and return statements are supported, not %s", r.describeNext())
	}

	p := &luaProgram{}
	for {
		bracket := r.accept("(")
		test, err := r.parseExpr()
		if err == nil && bracket {
			err = r.expect(")")
		}
		if err == nil {
			err = r.expect("then")
		}
		if err != nil {
			return nil, err
		}

		result, err := r.parseStatement()
		if err != nil {
			return nil, err
		}

		p.branches = append(p.branches, luaBranch{&test, result})
		switch {
		case r.accept("elseif"):
			continue
		case r.accept("else"):
			result, err := r.parseStatement()
			if err != nil {
				return nil, err
			}
			p.branches = append(p.branches, luaBranch{nil, result})
		}

		if err := r.expect("end"); err != nil {
			return nil, err
		}

		r.accept(";")
		if r.accept("return") { // a return after an if without else acts as the else
			if p.branches[len(p.branches)-1].condition == nil {
				return nil, fmt.Errorf("the Lua code has a return after an if statement that already has an else, so that return is never reached")
			}
			e, err := r.parseExpr()
			p.branches = append(p.branches, luaBranch{nil, &luaProgram{expr: &e}})
			return p, err
		}
		return p, nil
	}
}

func (r *luaParser) parseExpr() (e luaExpr, err error) {
	r.depth++
	if r.depth > maxLuaDepth {
		return e, fmt.Errorf("the Lua code is nested more than %d deep", maxLuaDepth)
	}
	defer func() { r.depth-- }()

	if len(r.tokens) == 0 {
		return e, fmt.Errorf("expected a value but the code ends: the Lua code of this record is empty or incomplete")
	}

	t := r.tokens[0]
	r.tokens = r.tokens[1:]
	switch {
	case t.kind == 's' || t.kind == 'n':
		return luaExpr{kind: t.kind, text: t.text}, nil
	case t.kind == '{':
		return r.parseTable()
	case t.text == "true" || t.text == "false":
		return luaExpr{kind: 'b', text: t.text}, nil
	case t.kind == 'a' && !slices.Contains([]string{"if", "then", "else", "elseif", "end", "return", "local", "function", "not", "and", "or", "for", "while"}, t.text):
		e = luaExpr{kind: 'c', text: t.text}
		if len(r.tokens) > 0 && (r.tokens[0].kind == '{' || r.tokens[0].kind == 's') { // f{...} and f'...' are calls
			arg, err := r.parseExpr()
			e.items = []luaExpr{arg}
			return e, err
		}

		if err := r.expect("("); err != nil {
			return e, fmt.Errorf("unsupported Lua at %q", t.text)
		}

		for !r.accept(")") {
			arg, err := r.parseExpr()
			if err != nil {
				return e, err
			}
			e.items = append(e.items, arg)
			if !r.accept(",") {
				return e, r.expect(")")
			}
		}

		return e, nil
	}

	return e, fmt.Errorf("unsupported Lua at %q", t.text)
}

// parseTable parses a table constructor, after its opening brace.
func (r *luaParser) parseTable() (e luaExpr, err error) {
	e = luaExpr{kind: '{', keys: map[string]luaExpr{}}
	for !r.accept("}") {
		if len(r.tokens) > 1 && r.tokens[0].kind == 'a' && r.tokens[1].kind == '=' {
			key := r.tokens[0].text
			r.tokens = r.tokens[2:]
			v, err := r.parseExpr()
			if err != nil {
				return e, err
			}
			e.keys[key] = v
		} else {
			v, err := r.parseExpr()
			if err != nil {
				return e, err
			}
			e.items = append(e.items, v)
		}

		if !r.accept(",") && !r.accept(";") {
			return e, r.expect("}")
		}
	}

	return e, nil
}
