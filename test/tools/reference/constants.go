package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"strconv"
	"strings"
)

// This file reads the comments on the constants that declare reasons, results and keys.
//
// A directive on a constant, or on its const block, puts it into a table of a page:
//
//	// ContractBroken means that the Pod's constraints allow a node outside its class.
//	//
//	// Verdict: Denied. Code: 403.
//	//
//	//reference:table classes
//
// The first paragraph, without the constant's name, is the column "Meaning". The last paragraph may hold
// the other columns. Any paragraph between them is only for readers of the source. A path such as
// docs/concepts.md#modes becomes a link.

const tableDirective = "//reference:table "

var (
	columnLabel = regexp.MustCompile(`(?:^|\. )(Verdict|Code|Fix|Fails on|Type|On|Set by): `)
	keyPattern  = regexp.MustCompile(`^([a-z.]*(cozystack|fluxcd)\.io/[a-z.-]+|[a-z.]+\.affinity\.cozystack\.io/)$`)
)

// constant is a string constant in the product's source.
type constant struct {
	name, value string
	typeName    string // without its package
	table       string // empty if the constant has no directive
	comment     string
	position    token.Position
}

// needsDescription reports whether the constant declares a reason, a result or a key.
func (c constant) needsDescription() bool {
	isResult := c.typeName == "Result" && strings.HasPrefix(c.name, "Result")
	return c.typeName == "Reason" || isResult || keyPattern.MatchString(c.value)
}

// findConstants returns the string constants of a file.
func findConstants(files *token.FileSet, file *ast.File) []constant {
	var constants []constant
	for _, declaration := range file.Decls {
		block, ok := declaration.(*ast.GenDecl)
		if !ok || block.Tok != token.CONST {
			continue
		}
		for _, spec := range block.Specs {
			spec := spec.(*ast.ValueSpec)
			doc := spec.Doc
			if !block.Lparen.IsValid() {
				doc = block.Doc
			}
			table := cmp.Or(tableOf(doc), tableOf(block.Doc))
			for i, expression := range spec.Values {
				name := spec.Names[i].Name
				value := stringValue(expression)
				if value == "" {
					continue
				}
				constants = append(constants, constant{
					name: name, value: value, typeName: lastName(spec.Type),
					table: table, comment: doc.Text(), position: files.Position(spec.Pos()),
				})
			}
		}
	}
	return constants
}

func tableOf(doc *ast.CommentGroup) string {
	if doc == nil {
		return ""
	}
	for _, line := range doc.List {
		if table, ok := strings.CutPrefix(line.Text, tableDirective); ok {
			return table
		}
	}
	return ""
}

// stringValue returns the value of a string literal, and "" for any other expression.
func stringValue(expression ast.Expr) string {
	literal, ok := expression.(*ast.BasicLit)
	if !ok || literal.Kind != token.STRING {
		return ""
	}
	value, _ := strconv.Unquote(literal.Value) // the parser has checked the syntax
	return value
}

// lastName returns Reason for both Reason and review.Reason.
func lastName(expression ast.Expr) string {
	switch expression := expression.(type) {
	case *ast.Ident:
		return expression.Name
	case *ast.SelectorExpr:
		return expression.Sel.Name
	}
	return ""
}

// columns returns the text of each column that the constant's comment fills.
func (c constant) columns() (map[string]string, error) {
	paragraphs := strings.Split(strings.TrimSpace(c.comment), "\n\n")
	meaning := oneLine(paragraphs[0])
	if !strings.HasPrefix(meaning, c.name+" ") {
		return nil, fmt.Errorf("%s: %s has no description: add a comment that starts with its name", c.position, c.name)
	}
	columns := map[string]string{"Meaning": withoutName(meaning, c.name)}

	last := oneLine(paragraphs[len(paragraphs)-1])
	values := columnLabel.Split(last, -1)
	if values[0] != "" {
		return columns, nil
	}
	for i, label := range columnLabel.FindAllStringSubmatch(last, -1) {
		value := strings.TrimSuffix(values[i+1], ".")
		if label[1] == "Fix" {
			value += "."
		}
		columns[label[1]] = value
	}
	return columns, nil
}

// row returns the constant's value, followed by the named columns.
func (c constant) row(headings []string) ([]string, error) {
	columns, err := c.columns()
	if err != nil {
		return nil, err
	}

	value := c.value
	if strings.HasSuffix(value, "/") {
		value += "<name>"
	}
	cells := []string{code(value)}
	for _, heading := range headings {
		if columns[heading] == "" {
			return nil, fmt.Errorf("%s: the last paragraph of the comment on %s lacks %q", c.position, c.name, heading+": ...")
		}
		cells = append(cells, prose(columns[heading]))
	}

	// SARIF output, also that of released versions, links to an anchor made of the code and the reason.
	var anchors strings.Builder
	for status := range strings.FieldsSeq(strings.ReplaceAll(columns["Code"], ",", " ")) {
		fmt.Fprintf(&anchors, `<a id="%s-%s"></a>`, status, strings.ToLower(c.value))
	}
	cells[1] = anchors.String() + cells[1]
	return cells, nil
}
