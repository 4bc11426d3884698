package main

import (
	"fmt"
	"go/ast"
	"go/types"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// metricTrees are the directories in and below which a node's metrics are declared.
var metricTrees = []string{"cmd/internal/node", "dnsserver", "probes", "raftstore", "web"}

// metric is a Prometheus metric.
type metric struct {
	Name, Type, Help string
	Labels           []string
}

func (m metric) id() string { return strings.TrimPrefix(m.Name, "meridian_") }

// readMetrics returns the metrics in alphabetical order. It reads the source, because a node exports many metrics only
// once their feature is in use.
func readMetrics(repo fs.FS) ([]entry, error) {
	var list []metric
	visit := func(dir string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || !d.IsDir():
			return err
		case dir == "web/ui" || d.Name() == "testdata":
			return fs.SkipDir
		}

		p, err := parsePackage(repo, dir)
		if err != nil {
			return err
		}

		found, err := p.metrics()
		list = append(list, found...)
		return err
	}

	for _, tree := range metricTrees {
		if err := fs.WalkDir(repo, tree, visit); err != nil {
			return nil, err
		}
	}
	return sortedByID(list), nil
}

// constructor matches the functions that declare a metric, and captures the kind.
var constructor = regexp.MustCompile(`^prometheus\.New(Desc|Counter|Gauge|Histogram|Summary)(Vec|Func)?$`)

// metrics returns the metrics that the package declares, directly or through a helper function of its own.
func (p *goPackage) metrics() (list []metric, err error) {
	for _, file := range p.files {
		ast.PreorderStack(file, nil, func(n ast.Node, stack []ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || !constructor.MatchString(types.ExprString(call.Fun)) {
				return true
			}

			uses := []map[string]ast.Expr{nil}
			if _, complete := p.metric(call, nil); !complete {
				uses = p.helperCalls(stack)
			}

			if len(uses) == 0 {
				err = fmt.Errorf("%s: cannot tell which metric %s declares", p.dir, types.ExprString(call))
			}
			for _, arguments := range uses {
				m, complete := p.metric(call, arguments)
				if !complete {
					err = fmt.Errorf("%s: the metric %q needs a constant name, help and labels", p.dir, m.Name)
				}
				list = append(list, m)
			}
			return true
		})
	}
	return list, err
}

// metric returns the metric that the call of a constructor declares, given the arguments of the function that makes
// the call. It reports whether all parts of the metric are known.
func (p *goPackage) metric(call *ast.CallExpr, arguments map[string]ast.Expr) (m metric, complete bool) {
	complete = true
	text := func(e ast.Expr) string {
		value, ok := p.text(e, arguments)
		complete = complete && ok
		return value
	}
	addLabels := func(e ast.Expr) {
		if name, ok := e.(*ast.Ident); ok && arguments[name.Name] != nil {
			e = arguments[name.Name]
		}

		list, ok := e.(*ast.CompositeLit)
		if !ok {
			complete = complete && types.ExprString(e) == "nil"
			return
		}

		for _, label := range list.Elts {
			if constant, ok := label.(*ast.KeyValueExpr); ok {
				label = constant.Key
			}
			m.Labels = append(m.Labels, text(label))
		}
	}

	kind := constructor.FindStringSubmatch(types.ExprString(call.Fun))
	if kind[1] == "Desc" {
		m.Name, m.Help, m.Type = text(call.Args[0]), text(call.Args[1]), "gauge"
		if strings.HasSuffix(m.Name, "_total") { // a descriptor has no type, but the names follow this convention
			m.Type = "counter"
		}
		addLabels(call.Args[2])
		addLabels(call.Args[3])
		return m, complete
	}

	options := literalFields(call.Args[0])
	var parts []string
	for _, key := range []string{"Namespace", "Subsystem"} {
		if options[key] != nil {
			parts = append(parts, text(options[key]))
		}
	}

	m.Name, m.Help, m.Type = strings.Join(append(parts, text(options["Name"])), "_"), text(options["Help"]), strings.ToLower(kind[1])
	if kind[2] == "Vec" {
		addLabels(call.Args[1])
	}
	if constant := options["ConstLabels"]; constant != nil {
		addLabels(constant)
	}
	return m, complete
}

// literalFields returns the fields of a struct literal by name, or none if e is another expression.
func literalFields(e ast.Expr) map[string]ast.Expr {
	fields := map[string]ast.Expr{}
	if literal, ok := e.(*ast.CompositeLit); ok {
		for _, element := range literal.Elts {
			if field, ok := element.(*ast.KeyValueExpr); ok {
				fields[types.ExprString(field.Key)] = field.Value
			}
		}
	}
	return fields
}

// helperCalls returns the arguments of each call to the innermost named function on a stack of nodes. That may be a
// function of the package, or a function literal in a local variable.
func (p *goPackage) helperCalls(stack []ast.Node) (calls []map[string]ast.Expr) {
	search := func(scope ast.Node, name string, signature *ast.FuncType) {
		for n := range ast.Preorder(scope) {
			if call, ok := n.(*ast.CallExpr); ok && types.ExprString(call.Fun) == name {
				calls = append(calls, bindArguments(signature, call.Args))
			}
		}
	}

	for i, n := range slices.Backward(stack) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			if literal, ok := n.Rhs[0].(*ast.FuncLit); ok {
				search(stack[i-1], types.ExprString(n.Lhs[0]), literal.Type)
				return calls
			}
		case *ast.FuncDecl:
			for _, file := range p.files {
				search(file, n.Name.Name, n.Type)
			}
		}
	}
	return calls
}

// bindArguments returns the arguments of a call by the names of the parameters. Variadic ones become a literal list.
func bindArguments(signature *ast.FuncType, values []ast.Expr) map[string]ast.Expr {
	arguments := map[string]ast.Expr{}
	for _, parameter := range signature.Params.List {
		for _, name := range parameter.Names {
			if _, variadic := parameter.Type.(*ast.Ellipsis); variadic {
				arguments[name.Name] = &ast.CompositeLit{Elts: values}
			} else if len(values) > 0 {
				arguments[name.Name], values = values[0], values[1:]
			}
		}
	}
	return arguments
}
