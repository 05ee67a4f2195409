package hbaserpc

import "github.com/hquorum/hquorum/internal/hbase/pb"

// NamespaceRequest is the parameter of MasterService's GetNamespaceDescriptor,
// ListTableDescriptorsByNamespace, which answers as GetTableDescriptors does, and
// ListTableNamesByNamespace, which answers as GetTableNames does.
type NamespaceRequest struct{ Namespace string }

// Append implements Message.
func (m *NamespaceRequest) Append(dst []byte) []byte {
	return encode(dst, &pb.NamespaceRequest{NamespaceName: &m.Namespace})
}

// Decode implements Message.
func (m *NamespaceRequest) Decode(b []byte) error {
	return decode(b, func(p *pb.NamespaceRequest) error {
		m.Namespace = p.GetNamespaceName()
		return nil
	})
}

// GetNamespaceDescriptorResponse is the answer of
// MasterService.GetNamespaceDescriptor.
type GetNamespaceDescriptorResponse struct{ Namespace Namespace }

// Append implements Message.
func (m *GetNamespaceDescriptorResponse) Append(dst []byte) []byte {
	return encode(dst, &pb.GetNamespaceDescriptorResponse{NamespaceDescriptor: m.Namespace.message()})
}

// Decode implements Message.
func (m *GetNamespaceDescriptorResponse) Decode(b []byte) error {
	return decode(b, func(p *pb.GetNamespaceDescriptorResponse) error { return m.Namespace.read(p.NamespaceDescriptor) })
}
