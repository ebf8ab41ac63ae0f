package listcache

import (
	"bytes"
	"encoding/binary"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"
	kjson "sigs.k8s.io/json"
)

// This file encodes one page of a snapshot as the API server would.

// prefersProtobuf matches the Accept header of a client that wants whole objects in protobuf.
var prefersProtobuf = regexp.MustCompile(`^` + regexp.QuoteMeta(runtime.ContentTypeProtobuf) + `(,|$)`)

// page returns the page that a request asks for. A continue token is the index of the next item.
//
// A client that asks only for metadata gets whole objects in JSON, which it accepts from any API server.
func (s *snapshot) page(request *http.Request) (contentType string, body []byte, err error) {
	// Both parameters are optional, and come from our own clients.
	start, _ := strconv.Atoi(request.URL.Query().Get("continue"))
	limit, _ := strconv.Atoi(request.URL.Query().Get("limit"))

	head, items := s.head, s.items[start:]
	if limit > 0 && limit < len(items) {
		items = items[:limit]
		head.Metadata.Continue = strconv.Itoa(start + limit)
	}

	empty, _ := scheme.Scheme.New(schema.FromAPIVersionAndKind(head.APIVersion, strings.TrimSuffix(head.Kind, "List"))) // nil for a custom resource
	if builtIn, ok := empty.(protobufObject); ok && prefersProtobuf.MatchString(request.Header.Get("Accept")) {
		body, err = s.encodeProtobuf(head, items, builtIn)
		return runtime.ContentTypeProtobuf, body, err
	}
	body, err = s.encodeJSON(head, items)
	return runtime.ContentTypeJSON, body, err
}

func (s *snapshot) encodeJSON(head listHead, items []*item) ([]byte, error) {
	emptyList, err := json.Marshal(struct {
		listHead
		Items []jsontext.Value `json:"items"`
	}{listHead: head})
	if err != nil {
		return nil, err
	}

	// Append the objects to the empty array, so that the encoder does not validate them again.
	text := bytes.NewBuffer(bytes.TrimSuffix(emptyList, []byte("]}")))
	var object []byte
	for i := range items {
		if object, err = s.dictionary.Decode(object[:0], items[i].json); err != nil {
			return nil, err
		}
		if i > 0 {
			text.WriteByte(',')
		}
		text.Write(object)
	}
	text.WriteString("]}")
	return text.Bytes(), nil
}

// protobufObject is an object of a built-in kind.
type protobufObject interface {
	Reset()
	Marshal() ([]byte, error)
}

// The protobuf encoding of a Kubernetes list.
const (
	protobufPrefix = "k8s\x00"
	metadataTag    = 1<<3 | 2 // field 1, with a length
	itemTag        = 2<<3 | 2 // field 2, with a length
)

// encodeProtobuf converts each item only once, because a client decodes protobuf several times faster than JSON. It
// overwrites scratch.
func (s *snapshot) encodeProtobuf(head listHead, items []*item, scratch protobufObject) ([]byte, error) {
	var list []byte
	appendField := func(tag byte, value []byte) {
		list = append(binary.AppendUvarint(append(list, tag), uint64(len(value))), value...)
	}

	field, err := (&metav1.ListMeta{ResourceVersion: head.Metadata.ResourceVersion, Continue: head.Metadata.Continue}).Marshal()
	if err != nil {
		return nil, err
	}
	appendField(metadataTag, field)

	for _, each := range items {
		if each.protobuf.Load() == nil {
			if err := s.convert(each, scratch); err != nil {
				return nil, err
			}
		}
		if field, err = s.dictionary.Decode(field[:0], *each.protobuf.Load()); err != nil {
			return nil, err
		}
		appendField(itemTag, field)
	}

	envelope, err := (&runtime.Unknown{TypeMeta: runtime.TypeMeta{APIVersion: head.APIVersion, Kind: head.Kind}, Raw: list}).Marshal()
	return append([]byte(protobufPrefix), envelope...), err
}

// convert sets the protobuf of an item.
func (s *snapshot) convert(i *item, scratch protobufObject) error {
	text, err := s.dictionary.Decode(nil, i.json)
	if err != nil {
		return err
	}
	scratch.Reset()
	if err := kjson.UnmarshalCaseSensitivePreserveInts(text, scratch); err != nil {
		return err
	}
	encoded, err := scratch.Marshal()
	if err != nil {
		return err
	}
	i.protobuf.Store(new(bytes.Clone(s.dictionary.Encode(text[:0], encoded))))
	return nil
}
