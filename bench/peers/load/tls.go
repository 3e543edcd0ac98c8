package load

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
)

// Trusting returns the TLS settings of a client that trusts only the certificate in the file. Without a file, it returns nil.
func Trusting(certFile string) (*tls.Config, error) {
	if certFile == "" {
		return nil, nil
	}
	pem, err := os.ReadFile(certFile)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s contains no certificate", certFile)
	}
	return &tls.Config{RootCAs: roots}, nil
}
